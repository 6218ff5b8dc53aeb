using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Records;
using ActorCluster.Replication.Peers;

namespace ActorCluster.Spaces.Transport;

/// <summary>What a relayed call is for.</summary>
internal enum RelayProtocol : byte
{
    Members = 1,
    Backup = 2,
    Events = 3,
    Http = 4,
    Kafka = 5,
    Topic = 6,
    LastUpload = 10,
    Seed = 16,
    Salvage = 17,
    Retire = 18,
}

/// <summary>
/// Calls between nodes, by which a node reaches a space that it does not hold. They go by remoting, so they need neither a client address
/// nor a login. A call has the ID n at the node that serves it, and -n at its caller. Thread-safe.
/// </summary>
/// <param name="courier">Carries the calls.</param>
/// <param name="beats">Tells which nodes are lost.</param>
/// <param name="random">Gives each process other IDs than its predecessor had.</param>
internal sealed class Relay(Courier courier, NodeBeats beats, Random random)
{
    private readonly ConcurrentDictionary<(NodeId Peer, long Id), RelayCall> _calls = [];
    private long _lastId = random.NextInt64(1L << 48);

    /// <param name="peer">The node, which may be this one.</param>
    /// <param name="group">The space's group; 0 for the default space.</param>
    /// <param name="protocol">Selects the code that serves the call.</param>
    public RelayCall Open(NodeId peer, ulong group, RelayProtocol protocol)
    {
        var id = Interlocked.Increment(ref _lastId);
        var (call, head) = (Add(peer, -id), new RecordWriter());
        head.Number((long)group);
        head.Octet((byte)protocol);
        courier.Send(peer, new(ParcelKind.Open, id, head.Written));
        return call;
    }

    /// <summary>Begins the serving end of a call that another node has opened.</summary>
    public (ulong Group, RelayProtocol Protocol, RelayCall Call) Accept(NodeId from, ParcelItem open)
    {
        var reader = new CompactReader(open.Bytes);
        return ((ulong)reader.Number(), (RelayProtocol)reader.Octet(), Add(from, open.Id));
    }

    public void Take(NodeId from, ParcelItem item) => _calls.GetValueOrDefault((from, item.Id))?.Take(item);

    public void AbortWithLostNodes() => AbortWith(beats.IsLost);

    public void AbortWith(Func<NodeId, bool> isLost)
    {
        foreach (var ((peer, _), call) in _calls.Where(each => isLost(each.Key.Peer)).OrderBy(each => each.Key.Id))
        {
            call.Abort(new($"the connection to {peer} was lost"));
        }
    }

    private RelayCall Add(NodeId peer, long id) => _calls[(peer, id)] = new(
        (kind, bytes) => courier.Send(peer, new(kind, -id, bytes)), () => _calls.TryRemove((peer, id), out _), courier.Queue);
}
