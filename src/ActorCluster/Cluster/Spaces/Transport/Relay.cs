using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Replication;

namespace ActorCluster.Spaces;

/// <summary>What a relayed call is for.</summary>
internal enum RelayProtocol : byte
{
    Members = 1,
    Backup = 2,
    Events = 3,
    Http = 4,
    Kafka = 5,
    Topic = 6,
    Seed = 16,
    Salvage = 17,
    Retire = 18,
}

/// <summary>
/// Calls between nodes, by which a node reaches a space that it does not hold. They go by remoting, so they need neither a client address
/// nor a login. A call has the ID n at the node that serves it, and -n at its caller. Thread-safe.
/// </summary>
/// <param name="courier">Carries the calls.</param>
/// <param name="serve">Serves a call to a group at this node, and disposes of it.</param>
/// <param name="random">Gives each process other IDs than its predecessor had.</param>
internal sealed class Relay(Courier courier, Func<ulong, RelayProtocol, RelayCall, Task> serve, Random random)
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

    public void Take(NodeId from, ParcelItem item)
    {
        if (item.Kind == ParcelKind.Open)
        {
            var reader = new CompactReader(item.Bytes);
            var (group, protocol, call) = ((ulong)reader.Number(), (RelayProtocol)reader.Octet(), Add(from, item.Id));
            courier.Queue(() => serve(group, protocol, call).Observe("a relayed call", courier.Log));
        }
        else if (_calls.TryGetValue((from, item.Id), out var call))
        {
            call.Take(item);
        }
    }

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
