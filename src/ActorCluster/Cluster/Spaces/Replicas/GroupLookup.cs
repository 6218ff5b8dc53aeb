using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Reads a group's members at its other nodes.</summary>
internal sealed class GroupLookup(NodeId self, PlanView plans, NodeBeats beats, Relay relay, TimeProvider time)
{
    private static readonly TimeSpan LookupPause = TimeSpan.FromMilliseconds(200);

    /// <summary>Answers <see cref="RelayProtocol.Members"/>.</summary>
    public static async Task ServeAsync(IReplica log, NodeView view, RelayCall call)
    {
        await log.CatchUpAsync(Consistency.Linearizable, call.Aborted);
        var reply = new RecordWriter();
        reply.Bytes(view.Member.Configuration.Encode().Span);
        reply.Number((long)view.ClusterId);
        await call.SendAsync(reply.Written);
    }

    /// <summary>Asks the other replicas in turn. A new replica waits until the group's leader has added it.</summary>
    public async Task<KnownCluster> LookUpAsync(Space space, ulong memberId, bool hasJoined, CancellationToken stopping)
    {
        for (var attempt = 0; ; attempt++)
        {
            var layout = (plans.Current.Find(space.Name) ?? space).Layout;
            var others = layout.All.Select(replica => replica.Node).Where(name => name != self && beats.IsUp(name)).ToList();
            if (others.Count > 0 && await AskAsync(others[attempt % others.Count], space.Layout.Group, stopping) is { } known
                && (hasJoined || known.Members.Find(self)?.Id == memberId))
            {
                return known;
            }

            await Task.Delay(LookupPause, time, stopping);
        }
    }

    /// <summary>Reads a group's members at one of its nodes; null if that reaches no majority.</summary>
    public async Task<KnownCluster?> AskAsync(NodeId peer, ulong group, CancellationToken stopping)
    {
        try
        {
            using var call = relay.Open(peer, group, RelayProtocol.Members);
            var reader = new CompactReader(await call.RequireAsync(stopping));
            return new(Configuration.Decode(reader.Bytes().Span), (ulong)reader.Number());
        }
        catch (RelayException)
        {
            return null; // That replica has no majority now, or is new itself.
        }
    }
}
