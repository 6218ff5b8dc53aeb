using ActorCluster.Auth;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>
/// A space serves without the default log's majority, by the users and roles that its nodes have applied. So a change that takes access
/// away is complete only when those nodes have applied it.
/// </summary>
internal sealed class Revocations(IReplica log, PlanView plans, NodeBeats beats, NodeId self) : IRevocations
{
    /// <summary>Less than the five seconds after which etcd's clients give up.</summary>
    private const int WaitMs = 3000;

    private const int LookAgainMs = 50;

    /// <summary>Waits until the spaces' nodes have applied as much of the default log as this node.</summary>
    /// <returns>Null if most nodes of each space have; else a message that names one space and its nodes that have not.</returns>
    public async Task<string?> SpreadAsync(CancellationToken cancellation)
    {
        if (plans.Current.Spaces.Count == 0)
        {
            return null;
        }

        var index = (await log.CatchUpAsync(Consistency.Local, cancellation)).Applied.Value;
        var served = plans.Current.Spaces.Where(space => plans.IsServed(space.Layout)).ToList();
        var nodes = served.SelectMany(space => space.Layout.All, (_, replica) => replica.Node).Distinct().ToList();
        for (var waited = 0; waited < WaitMs && nodes.Any(node => Lacks(node) && MayRun(node)); waited += LookAgainMs)
        {
            await Task.Delay(LookAgainMs, cancellation);
        }

        return served.Find(space => 2 * Lacking(space).Count > space.Layout.Replicas.Count) is { } apart
            ? $"the change is stored, but {string.Join(", ", Lacking(apart))} have not confirmed it. If they are cut off and not down, "
                + $"space '{apart.Name}' keeps the earlier permissions until they are back"
            : null;

        bool Lacks(NodeId node) => node != self && !(beats.Of(node)?.Applied >= index);

        bool MayRun(NodeId node) => beats.IsUp(node) || !beats.IsComplete;

        List<NodeId> Lacking(Space space) => [.. space.Layout.All.Select(replica => replica.Node).Distinct().Where(Lacks)];
    }
}
