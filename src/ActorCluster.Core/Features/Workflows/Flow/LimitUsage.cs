using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>
/// How much of a limit is in use, by one key or by all work. The row exists only while work runs or has just begun.
/// </summary>
/// <remarks>
/// A rate spaces the grants evenly (the generic cell rate algorithm). A grant may come 20 ms before its planned time, so that the delays
/// of timers do not add up. Those times are 2 % further apart for that, so no second has more grants than the rate:
/// <code>
/// 5 a second:   planned at 0, 204, 408, 612, 816, 1020 ms   →   grants at 0, 184, 388, 592, 796, 1000 ms
/// </code>
/// </remarks>
/// <param name="limit">The limit.</param>
/// <param name="key">Null for all work. Work without a key has the empty one.</param>
internal sealed class LimitUsage(LimitId limit, string? key)
{
    private const long ToleranceMicros = 20_000;
    private const long ForgetAfterMs = 1000;

    /// <summary>The planned time of the last grant; 0 if it no longer matters.</summary>
    private long _lastPlannedUnixMicros;

    public LimitId Limit => limit;

    public StoreKey RowKey { get; } = key is null ? limit.Encode() : limit.Encode().Text(key);

    public long Running { get; set; }

    /// <summary>The time of the row's timer; 0 if it has none.</summary>
    public long DueUnixMs { get; private set; }

    /// <summary>The lanes that have left their queues until this key has room.</summary>
    public List<byte[]> HeldLanes { get; } = [];

    public static LimitUsage Load(IStoreReader store, byte[] rowKey)
    {
        var parts = new StoreKeyReader(rowKey.AsSpan(1));
        var limit = new LimitId((WorkKind)rowKey[0], parts.Text());
        return Load(store, limit, parts.Rest.IsEmpty ? null : parts.Text());
    }

    public static LimitUsage Load(IStoreReader store, LimitId limit, string? key)
    {
        var usage = new LimitUsage(limit, key);
        if (store.Get(WorkflowTables.LimitUsage, usage.RowKey) is { } row)
        {
            var reader = new CompactReader(row);
            usage.Running = reader.Number();
            usage._lastPlannedUnixMicros = reader.Number();
            usage.DueUnixMs = reader.Number();
            usage.HeldLanes.AddRange(reader.List(static (ref from) => from.Bytes().ToArray()));
        }

        return usage;
    }

    /// <summary>Null if there is room for one more.</summary>
    public LimitHold? HoldBy(LimitSettings settings, long nowUnixMs)
    {
        var most = key is null ? settings.MaxConcurrent : settings.MaxConcurrentPerKey;
        if (most > 0 && Running >= most)
        {
            return key is null ? LimitHold.Concurrency : LimitHold.KeyConcurrency;
        }

        if (nowUnixMs < NextGrantUnixMs(settings))
        {
            return key is null ? LimitHold.Rate : LimitHold.KeyRate;
        }

        return null;
    }

    public void Grant(LimitSettings settings, long nowUnixMs)
    {
        var planned = _lastPlannedUnixMicros == 0 ? 0 : _lastPlannedUnixMicros + IntervalMicros(settings);
        _lastPlannedUnixMicros = Math.Max(planned, nowUnixMs * 1000);
        Running++;
    }

    /// <summary>For a clock that was set back to this time.</summary>
    public void MoveBackTo(long unixMs) => _lastPlannedUnixMicros = Math.Min(_lastPlannedUnixMicros, unixMs * 1000);

    /// <summary>Sets <see cref="DueUnixMs"/> to the time of the next grant, and after that to the time for removing the row.</summary>
    public void Reschedule(LimitSettings settings, long nowUnixMs)
    {
        var nextGrant = NextGrantUnixMs(settings);
        DueUnixMs = nowUnixMs < nextGrant ? nextGrant : nextGrant + ForgetAfterMs;
        if (nextGrant == 0 || DueUnixMs <= nowUnixMs)
        {
            _lastPlannedUnixMicros = 0;
            DueUnixMs = 0;
        }
    }

    public void Save(IStore store)
    {
        if (Running == 0 && DueUnixMs == 0)
        {
            store.Delete(WorkflowTables.LimitUsage, RowKey);
            return;
        }

        var writer = new RecordWriter();
        writer.Numbers(Running, _lastPlannedUnixMicros, DueUnixMs);
        writer.List(HeldLanes, static (to, lane) => to.Bytes(lane));
        store.Put(WorkflowTables.LimitUsage, RowKey, writer.Written.Span);
    }

    /// <summary>0 if no rate applies.</summary>
    private long NextGrantUnixMs(LimitSettings settings)
    {
        var interval = IntervalMicros(settings);
        return interval == 0 || _lastPlannedUnixMicros == 0 ? 0 : (_lastPlannedUnixMicros + interval - ToleranceMicros + 999) / 1000;
    }

    private long IntervalMicros(LimitSettings settings)
    {
        var rate = (key is null ? settings.PerSecond : settings.PerSecondPerKey) ?? 0;
        return rate == 0 ? 0 : (long)Math.Ceiling((1_000_000 + ToleranceMicros) / rate);
    }
}
