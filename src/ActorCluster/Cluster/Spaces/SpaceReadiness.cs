using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>
/// Knows which of the replicas that this node had at its start have not caught up yet. Until they have, stopping another node can cost
/// their spaces the majority. Later moves and faults do not count, so they cannot take running nodes out of service. Thread-safe.
/// </summary>
internal sealed class SpaceReadiness(NodeId self, PlanView plans, HostedSpaces held, NodeBeats beats)
{
    private readonly Lock _gate = new();

    /// <summary>Null until the plan is confirmed.</summary>
    private List<Space>? _awaited;

    /// <summary>Why the node is not ready; null if it is. The text names no space, because anyone may ask.</summary>
    public async Task<string?> ProblemAsync(CancellationToken cancellation)
    {
        try
        {
            if (!plans.IsConfirmed)
            {
                await plans.ReadAsync(Consistency.Linearizable, cancellation);
            }
        }
        catch (ReadUnavailableException cause)
        {
            return cause.Message;
        }

        var behind = Update().Count(space => !IsLost(space.Layout));
        return behind == 0 ? null : $"this node has not caught up with {behind} of its spaces: see 'actorcluster space list'";
    }

    /// <returns>The spaces that are still awaited.</returns>
    public IReadOnlyList<Space> Update()
    {
        using var locked = _gate.EnterScope();
        if (!plans.IsConfirmed)
        {
            return [];
        }

        var plan = plans.Current;
        _awaited =
        [
            .. from earlier in _awaited ?? plan.Spaces
               let space = plan.Find(earlier.Name)
               where space?.Layout.Group == earlier.Layout.Group && IsBehind(space.Layout)
               select space,
        ];
        return _awaited;
    }

    private bool IsBehind(Layout layout) =>
        plans.IsServed(layout) && layout.At(self) is not null && held.Find(layout.Group) is not { IsUpToDate: true };

    /// <summary>No replica of a space without a majority can catch up. Waiting for it would keep all its nodes out of service.</summary>
    private bool IsLost(Layout layout)
    {
        if (!beats.IsComplete || beats.LeaderOf(layout) is not null)
        {
            return false;
        }

        var reports = layout.Replicas.Where(seat => beats.IsUp(seat.Node)).Select(seat => beats.Of(seat.Node, layout.Group)).ToList();
        var lacksMajority = 2 * reports.Count(report => report?.Role != "failed") <= layout.Replicas.Count;
        var electsNoLeader = reports.Exists(report => report?.Warnings.Contains(ReplicaReport.Leaderless) == true);
        var hasDataButNoRoom = held.Find(layout.Group) is { Shortage: not null, Folder.Exists: true };
        return lacksMajority || electsNoLeader || hasDataButNoRoom;
    }
}
