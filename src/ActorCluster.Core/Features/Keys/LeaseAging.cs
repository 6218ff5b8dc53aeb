using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys;

/// <summary>Connects one node's <see cref="LeaseDeadlines"/> with the replicated <see cref="LeaseClock"/>. Times are monotonic.</summary>
internal sealed class LeaseAging(LeaseDeadlines deadlines)
{
    private const int MaxRecordedAtOnce = 10_000;

    /// <summary>A restart gives a lease at most about twice this time back.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private IStoreReader _rows = new MemoryStore();
    private LeaseClock _clock;
    private TimeSpan _advancedAt;
    private TimeSpan _checkAt;

    /// <summary>Whether the replicated clock has outrun this node's, as it does during a replay.</summary>
    public bool IsBehind { get; private set; }

    public void Replaced(IStoreReader rows, TimeSpan now)
    {
        (_rows, _clock, _advancedAt) = (rows, LeaseClock.Read(rows), now);
        deadlines.Replaced([.. LeaseTable.All(rows)], now);
        CatchUp();
    }

    public void Applied(LeaseClockAdvanced advanced, TimeSpan now)
    {
        IsBehind |= TimeSpan.FromMilliseconds(advanced.Clock.Ms - _clock.Ms) > now - _advancedAt + (Interval / 2);
        (_clock, _advancedAt) = (advanced.Clock, now);
        deadlines.Shorten(advanced.Leases, now);
    }

    /// <summary>Takes over all recorded deadlines.</summary>
    public void CatchUp()
    {
        deadlines.Shorten(_clock.Rests(_rows), _advancedAt);
        IsBehind = false;
    }

    /// <summary>The entry that a leader should propose now. Leases that are short, or renewed often, need none.</summary>
    public AdvanceLeaseClock? Next(TimeSpan now)
    {
        if (now < _checkAt)
        {
            return null;
        }

        _checkAt = now + Interval;
        var aged = deadlines.UnrenewedFor(Interval, now);
        var unrecorded = aged.Where(rest => rest.Stamp > _clock.Stamp).OrderBy(rest => rest.Stamp).Take(MaxRecordedAtOnce);
        return aged.Any() ? new(_clock.Ms, (long)(now - _advancedAt).TotalMilliseconds, [.. unrecorded]) : null;
    }
}
