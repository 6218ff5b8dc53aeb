using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.DistributedData;

namespace ActorCluster.Shared;

/// <summary>Sends shared data to the other members and answers their requests. Runs within <see cref="SharedActor"/>.</summary>
internal sealed class SharedPeers(SharedParts parts, IActorContext context)
{
    /// <summary>States for one hello. The messages of the log wait behind them.</summary>
    private const int MaxOffered = 20;

    private readonly Dictionary<string, SharedState> _changed = new(StringComparer.Ordinal);
    private readonly Dictionary<Address, string> _offeredThrough = [];

    /// <summary>
    /// The replicator repairs only the copies of nodes that gossip has found. Two nodes can hear each other without that, for example
    /// if they have started while the first member is away.
    /// </summary>
    public static bool IsOutsideGossip(ActorSystem system, Address peer)
    {
        var state = Akka.Cluster.Cluster.Get(system).State;
        return peer.HasGlobalScope && state.Members.Except(state.Unreachable).All(member => member.Address != peer);
    }

    /// <summary>The replicator's command for a pull. Its response goes to <see cref="Answer"/>.</summary>
    public static Get Read(SharedPull pull, IActorRef sender) =>
        new(new SharedKey(pull.Key), ReadLocal.Instance, new FromPeer(sender, pull.Request));

    /// <summary>The replicator's command for a push. Its response goes to <see cref="Answer"/>.</summary>
    public static Update Merge(SharedPush push, IActorRef sender) => Merge(push.Key, push.State, new FromPeer(sender, push.Request));

    /// <summary>The replicator's command for a state of another member's.</summary>
    /// <param name="key">What it is.</param>
    /// <param name="state">The other member's copy.</param>
    /// <param name="request">Comes back in the response.</param>
    public static Update Merge(string key, SharedState state, object? request = null)
    {
        return new Update(new SharedKey(key), WriteLocal.Instance, data => Apply((SharedReplica?)data), request);

        SharedReplica Apply(SharedReplica? mine)
        {
            var merged = mine?.State.Merge(state) ?? state;
            if (request is FromPeer peer && !merged.Equals(state))
            {
                peer.More = merged;
            }

            return SharedReplica.Of(merged);
        }
    }

    /// <summary>Passes a response of the replicator to the member that waits for it.</summary>
    public void Answer(object response)
    {
        switch (response)
        {
            case UpdateSuccess { Request: FromPeer { Request: > 0 } peer }:
                Reply(peer, peer.More);
                break;
            case GetSuccess { Request: FromPeer peer } found:
                Reply(peer, ((SharedReplica)found.Data).State);
                break;
            case GetSuccess { Request: ToPeer to } offered:
                to.Ref.Tell(new SharedPush(0, to.Key, ((SharedReplica)offered.Data).State));
                break;
            case NotFound { Request: FromPeer peer }:
                Reply(peer, null);
                break;
            default:
                // A merge that needs no confirmation, or that failed: the other node counts without this one.
                break;
        }
    }

    /// <summary>The replicator's commands for the states that go to a peer next. Their responses go to <see cref="Answer"/>.</summary>
    public List<Get> NextFor(IActorRef peer, IReadOnlyList<string> keys)
    {
        var after = _offeredThrough.GetValueOrDefault(peer.Path.Address, "");
        List<string> next = [.. keys.Where(key => string.CompareOrdinal(key, after) > 0).Order(StringComparer.Ordinal).Take(MaxOffered)];
        _offeredThrough[peer.Path.Address] = next.Count == MaxOffered ? next[^1] : "";
        return next.ConvertAll(key => new Get(new SharedKey(key), ReadLocal.Instance, new ToPeer(peer, key)));
    }

    /// <summary>Keeps a key's latest state for <see cref="SpreadChanges"/>.</summary>
    public void NoteChange(string key, SharedState state) => _changed[key] = state;

    public void SpreadChanges()
    {
        foreach (var (key, state) in _changed)
        {
            TellAll(new SharedPush(0, key, state));
        }

        _changed.Clear();
    }

    /// <summary>Asks this node like any other member.</summary>
    public void TellSelf(ISharedWire message) => context.Self.Tell(message, context.Self);

    public void TellAll(ISharedWire message, IReadOnlySet<Core.NodeId>? except = null)
    {
        foreach (var (name, remoting) in parts.Members)
        {
            if (name != parts.Settings.Name && except?.Contains(name) != true && remoting is { } place)
            {
                context.ActorSelection(SharedGate.PathAt(context.System, place)).Tell(message);
            }
        }
    }

    private void Reply(FromPeer peer, SharedState? state) => peer.Ref.Tell(new SharedReply(peer.Request, parts.Settings.Name, state));

    private sealed record ToPeer(IActorRef Ref, string Key);

    /// <summary>A request of another member.</summary>
    private sealed record FromPeer(IActorRef Ref, long Request)
    {
        /// <summary>This node's state, if it holds more than the pushed one.</summary>
        public SharedState? More { get; set; }
    }
}
