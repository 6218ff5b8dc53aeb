namespace ActorCluster.Core.Kv;

/// <summary>The leases and their keys. It knows no time: each node counts that for itself, in <see cref="LeaseDeadlines"/>.</summary>
internal sealed class LeaseTable
{
    /// <summary>etcd with its default settings raises shorter times to this one.</summary>
    private const long MinTtlSeconds = 2;

    private readonly Dictionary<long, KeyLease> _leases = [];
    private readonly Dictionary<long, HashSet<KeyHistory>> _keys = [];

    /// <summary>The newest stamp; 0 until the first lease is granted.</summary>
    public long LastStamp { get; set; }

    public KeyLease? Find(long id) => _leases.TryGetValue(id, out var lease) ? lease : null;

    public KeyLease[] All() => [.. _leases.Values.OrderBy(lease => lease.Id)];

    public KeyHistory[] KeysOf(long id) => _keys.TryGetValue(id, out var keys) ? [.. keys.OrderBy(key => key.Key, KeyBytes.Order)] : [];

    public void Restore(KeyLease lease) => _leases[lease.Id] = lease;

    public KeyLease Grant(long id, long ttlSeconds) => _leases[id] = new KeyLease(id, Math.Max(ttlSeconds, MinTtlSeconds), ++LastStamp);

    public KeyLease[] Renew(IEnumerable<long> ids) => [.. ids.Where(_leases.ContainsKey).Select(id => Grant(id, _leases[id].TtlSeconds))];

    public void Remove(long id)
    {
        _leases.Remove(id);
        _keys.Remove(id);
    }

    /// <summary>Moves a key from one lease to another; 0 stands for none.</summary>
    public void Move(KeyHistory key, long from, long to)
    {
        if (from == to)
        {
            return;
        }

        _keys.GetValueOrDefault(from)?.Remove(key);
        if (to != 0)
        {
            (_keys.GetValueOrDefault(to) ?? (_keys[to] = [])).Add(key);
        }
    }
}
