using ActorCluster.Core.Keys;

namespace ActorCluster.Core.Kv;

/// <summary>
/// When leases run out, by one node's monotonic clock. Every node counts from the moment at which it applied the grant or renewal. That
/// is after the client asked for it, so no node's deadline is early, and no two clocks are ever compared.
/// </summary>
internal sealed class LeaseDeadlines
{
    /// <summary>A lease ends so long after its deadline: its client counts from the answer, which comes after the apply.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(200);

    /// <summary>Clients cannot renew while there is no leader. After an election they have so long, or their lease's whole time.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private readonly Dictionary<long, (KeyLease Lease, TimeSpan Deadline)> _leases = [];
    private readonly SortedSet<(TimeSpan Deadline, long Id)> _byDeadline = [];

    public int Count => _leases.Count;

    /// <summary>An operation on leases was applied.</summary>
    public void Applied(LeaseResult result, TimeSpan now)
    {
        foreach (var lease in result.Leases)
        {
            Remove(lease.Id);
            if (!result.HaveEnded)
            {
                Add(lease, now + TtlOf(lease));
            }
        }
    }

    /// <summary>A snapshot has replaced the state. Each lease gets its whole time.</summary>
    public void Replaced(IReadOnlyList<KeyLease> leases, TimeSpan now)
    {
        _leases.Clear();
        _byDeadline.Clear();
        Applied(new LeaseResult(leases, HaveEnded: false), now);
    }

    /// <summary>The first entry of a new leader was applied.</summary>
    public void Elected(TimeSpan now)
    {
        foreach (var lease in EndingBefore(now + Grace).ToList())
        {
            Remove(lease.Id);
            Add(lease, now + (TtlOf(lease) < Grace ? TtlOf(lease) : Grace));
        }
    }

    /// <summary>The leases that have run out, the earliest first.</summary>
    public IEnumerable<KeyLease> Due(TimeSpan now) => EndingBefore(now - Slack);

    /// <summary>The time that a lease has left; zero if it has run out or ended.</summary>
    public TimeSpan Remaining(long id, TimeSpan now) =>
        _leases.TryGetValue(id, out var known) && known.Deadline > now ? known.Deadline - now : TimeSpan.Zero;

    /// <summary>Moves deadlines forward to those that were recorded at a time.</summary>
    internal void Shorten(IEnumerable<LeaseRest> rests, TimeSpan recordedAt)
    {
        foreach (var (id, stamp, leftMs) in rests)
        {
            var deadline = recordedAt + TimeSpan.FromMilliseconds(leftMs);
            if (_leases.TryGetValue(id, out var known) && known.Lease.Stamp == stamp && deadline < known.Deadline)
            {
                Remove(id);
                Add(known.Lease, deadline);
            }
        }
    }

    /// <summary>Leaves out short leases, which the election after a restart renews anyway.</summary>
    internal IEnumerable<LeaseRest> UnrenewedFor(TimeSpan age, TimeSpan now) =>
        from known in _leases.Values
        where TtlOf(known.Lease) > Grace && known.Deadline - now <= TtlOf(known.Lease) - age
        select new LeaseRest(known.Lease.Id, known.Lease.Stamp, (long)Math.Ceiling(Remaining(known.Lease.Id, now).TotalMilliseconds));

    private static TimeSpan TtlOf(KeyLease lease) => TimeSpan.FromSeconds(lease.TtlSeconds);

    private IEnumerable<KeyLease> EndingBefore(TimeSpan time) =>
        _byDeadline.TakeWhile(next => next.Deadline < time).Select(next => _leases[next.Id].Lease);

    private void Add(KeyLease lease, TimeSpan deadline)
    {
        _leases.Add(lease.Id, (lease, deadline));
        _byDeadline.Add((deadline, lease.Id));
    }

    private void Remove(long id)
    {
        if (_leases.Remove(id, out var known))
        {
            _byDeadline.Remove((known.Deadline, id));
        }
    }
}
