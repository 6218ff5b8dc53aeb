using ActorCluster.Core.Shared;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.DistributedData;

namespace ActorCluster.Shared;

/// <summary>Sends shared data to the other members and answers their requests. Runs within <see cref="SharedActor"/>.</summary>
internal sealed class SharedPeers(SharedParts parts, IActorContext context)
{
    private readonly Dictionary<string, SharedState> _changed = new(StringComparer.Ordinal);

    /// <summary>The replicator's command for a pull. Its response goes to <see cref="Answer"/>.</summary>
    public static Get Read(SharedPull pull, IActorRef sender) =>
        new(new SharedKey(pull.Key), ReadLocal.Instance, new FromPeer(sender, pull.Request));

    /// <summary>The replicator's command for a push. Its response goes to <see cref="Answer"/>.</summary>
    public static Update Merge(SharedPush push, IActorRef sender) => Merge(push.Key, push.State, new FromPeer(sender, push.Request));

    /// <summary>The replicator's command for a state that other members have replied with.</summary>
    public static Update Merge(string key, SharedState state) => Merge(key, state, null);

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
            case NotFound { Request: FromPeer peer }:
                Reply(peer, null);
                break;
            default:
                // A merge that needs no confirmation, or that failed: the other node counts without this one.
                break;
        }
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

    public void TellAll(ISharedWire message)
    {
        var self = ((ExtendedActorSystem)context.System).Provider.DefaultAddress;
        foreach (var (name, remoting) in parts.Members)
        {
            if (name != parts.Settings.Name && remoting is { } place)
            {
                context.ActorSelection($"{MemberAddress.Of(self.Protocol, self.System, place)}/user/{SharedGate.Name}").Tell(message);
            }
        }
    }

    private static Update Merge(string key, SharedState state, FromPeer? peer)
    {
        return new Update(new SharedKey(key), WriteLocal.Instance, data => Apply((SharedReplica?)data), peer);

        SharedReplica Apply(SharedReplica? mine)
        {
            var merged = mine?.State.Merge(state) ?? state;
            if (peer is not null && !merged.Equals(state))
            {
                peer.More = merged;
            }

            return SharedReplica.Of(merged);
        }
    }

    private void Reply(FromPeer peer, SharedState? state) => peer.Ref.Tell(new SharedReply(peer.Request, parts.Settings.Name, state));

    /// <summary>A request of another member.</summary>
    private sealed class FromPeer(IActorRef peer, long request)
    {
        public IActorRef Ref => peer;

        public long Request => request;

        /// <summary>This node's state, if it holds more than the pushed one.</summary>
        public SharedState? More { get; set; }
    }
}
