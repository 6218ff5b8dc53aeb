using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>Finds the replica for a request to a space, and serves the requests that other nodes relay. Thread-safe.</summary>
internal sealed class SpaceAccess(NodeSpaces spaces)
{
    /// <summary>Ends the refusal of a call to a group that a node lacks, also in release 0.6.</summary>
    private const string NotHeld = "no longer holds the space, or not yet";

    private readonly ConcurrentDictionary<RelayProtocol, Func<Replica, RelayCall, Task>> _protocols = new()
    {
        [RelayProtocol.Members] = ReplicaStart.ServeMembersAsync,
        [RelayProtocol.Backup] = SpaceBackups.ServeAsync,
        [RelayProtocol.Events] = ForwardSource.ServeAsync,
        [RelayProtocol.Topic] = TopicSpreading.ServeAsync,
        [RelayProtocol.Seed] = (_, call) => spaces.Seeds.ServeAsync(call),
        [RelayProtocol.Salvage] = (_, call) => Survivor.ServeAsync(spaces, call),
        [RelayProtocol.Retire] = (_, call) => GroupRetirement.ServeAsync(spaces, call),
    };

    /// <summary>Lets other nodes relay a client protocol to this one.</summary>
    public void Offer(RelayProtocol protocol, Func<Replica, RelayCall, Task> serve) => _protocols[protocol] = serve;

    /// <summary>This node's replica, if it takes requests.</summary>
    public HostedSpace? LocalOf(Space space) => spaces.Replicas.Find(space.Layout.Group) is { Serves: true } replica ? replica : null;

    /// <summary>Opens a call to a replica, which may be this node's.</summary>
    /// <param name="space">Null for the default space.</param>
    /// <param name="protocol">What the call is for.</param>
    /// <exception cref="ReadUnavailableException">No node of the space is up.</exception>
    public RelayCall Open(Space? space, RelayProtocol protocol) => spaces.Relay.Open(
        space is null || LocalOf(space) is not null ? spaces.Root.Name : ServerOf(space), space?.Layout.Group ?? 0, protocol);

    /// <summary>The node to send requests to: the leader, which saves a hop, else a replica that has caught up, else the oldest.</summary>
    public NodeId? FindServerOf(Space space)
    {
        var (best, bestRank) = (default(NodeId), 0);
        foreach (var replica in space.Layout.All)
        {
            var stays = space.Layout.Replicas.Contains(replica);
            var rank = spaces.Beats.Of(replica.Node) is not { } beat ? 0 : beat.Replicas.GetValueOrDefault(space.Layout.Group) switch
            {
                { Role: "failed" } => 0,
                _ when beat.IsAside => 1,
                { Role: "leader" } when stays => 6,
                { IsServing: true } => stays ? 5 : 4,
                _ when space.Layout is { Stage: SpaceStage.Settled } layout && layout.Leader == replica.Node => 3,
                _ => stays ? 2 : 0,
            };
            (best, bestRank) = rank > bestRank ? (replica.Node, rank) : (best, bestRank);
        }

        return bestRank > 0 ? best : null;
    }

    public async Task ServeAsync(ulong group, RelayProtocol protocol, RelayCall call)
    {
        var (root, hasBegun) = (spaces.Root, false);
        try
        {
            var replica = group == 0 ? null : spaces.Replicas.Find(group) ?? throw Refusal(NotHeld);
            var serve = _protocols.GetValueOrDefault(protocol) ?? throw Refusal($"holds the space, but serves no {protocol} clients");
            using var use = replica is null ? new(root, null) : await replica.UseAsync();
            hasBegun = true;
            await serve(use.Replica, call);
            call.End();
        }
        catch (Exception cause)
        {
            var isExpected = cause is IOException or ReadUnavailableException or CommandFailedException or OperationCanceledException;
            root.System.Log.Log(isExpected ? LogLevel.DebugLevel : LogLevel.ErrorLevel, cause, "A relayed {0} call failed.", protocol);
            call.Abort(new(cause.Message, isUntouched: !hasBegun));
        }
        finally
        {
            call.Dispose();
        }

        ReadUnavailableException Refusal(string why) => new($"{root.Name} {why}");
    }

    private NodeId ServerOf(Space space) => FindServerOf(space) ?? throw new ReadUnavailableException(
        $"no node of space '{space.Name}' answers: {string.Join(", ", space.Layout.Replicas.Select(replica => replica.Node))}");
}
