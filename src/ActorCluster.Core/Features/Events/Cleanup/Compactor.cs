using System.Text;
using ActorCluster.Core.Events.Batches;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Cleanup;

/// <summary>
/// Drops the events of a topic that a later event of their key has replaced. It follows the topic at a distance, so that a reader that
/// keeps up sees every event, and publishing costs nothing more. Each step is part of a log entry, so all members have the same gaps.
/// <code>
/// a=1 b=1 a=2 b=null a=3     published
///  ·   ·   ·  b=null a=3     after the lag
///  ·   ·   ·    ·    a=3     after the tombstone's retention
/// </code>
/// </summary>
internal sealed class Compactor(Topic topic)
{
    public const long DefaultTombstoneRetentionMs = 24 * 60 * 60 * 1000;

    private const long DefaultLagMs = 30_000;

    // The limits of one step, for which all other entries wait.
    private const int MaxOffsets = 20_000;
    private const int MaxKeys = 4000;
    private const int MaxBytes = 8 << 20;

    private Progress? _progress;

    /// <summary>When the next step has work; <see cref="long.MaxValue"/>: never. It reads no file of events.</summary>
    public long DueUnixMs => !topic.Options.Compact ? long.MaxValue : Math.Min(
        Next <= End ? Log.Ceilings.Limit(State.SeenOffset, State.SeenUnixMs) + LagMs : long.MaxValue,
        State.Tombstone is { } oldest ? ExpiryOf(oldest) : long.MaxValue);

    /// <summary>Whether the last step has stopped at its limits, so that the next should follow at once.</summary>
    public bool IsBehind => topic.Options.Compact && State.IsBehind;

    /// <summary>The last offset that may replace earlier ones.</summary>
    private long End => Log.Stable;

    private long Next => Math.Max(State.Through + 1, Log.First);

    private long LagMs => Math.Clamp(
        topic.Options.MinCompactionLagMs,
        topic.Options.MaxCompactionLagMs is > 0 and < DefaultLagMs and var shorter ? shorter : DefaultLagMs,
        EventRules.CenturyMs);

    private Progress State => _progress ??= Progress.Read(Store.Get(EventTables.Compactions, Prefix));

    private EventLog Log => topic.Log;

    private IStore Store => topic.Store.Rows;

    private StoreKey Prefix => new StoreKey().Text(topic.Name);

    public static bool IsTombstone(Event each) =>
        each.Form?.HasNullValue ?? (each.Data.IsEmpty || (!each.IsBinary && each.Data.Span.SequenceEqual("null"u8)));

    /// <summary>Refuses events that no later event could replace. Kafka's empty key is a key.</summary>
    public Rejection? Check(IReadOnlyList<NewEvent> events) =>
        topic.Options.Compact && ((events as RawBatch)?.HasKeyless ?? events.Any(each => each.Key == "" && each.Form?.Key is null))
            ? new(RejectionReason.Invalid, $"topic '{topic.Name}' is compacted, so each event needs a key")
            : null;

    public void Step(long nowUnixMs)
    {
        if (DueUnixMs > nowUnixMs && !IsBehind)
        {
            return;
        }

        List<PlacedEvent> dropped = [];
        var latest = ReadNext(nowUnixMs, dropped);
        foreach (var (each, placed) in latest)
        {
            Index(each, placed, nowUnixMs, dropped);
        }

        ExpireTombstones(nowUnixMs, dropped);
        topic.Partitions.Drop(dropped);
        Sweep(2 * latest.Count);
        Store.Put(EventTables.Compactions, Prefix, State.Encode());
    }

    /// <summary>Takes the key of erased events out of the index, unless another event is its last.</summary>
    public void Erase(string key, HashSet<long> offsets)
    {
        if (!topic.Options.Compact)
        {
            return;
        }

        topic.Store.ErasedRows.Add(RowRange.WithPrefix(EventTables.LastValues, Prefix));
        topic.Store.ErasedRows.Add(RowRange.WithPrefix(EventTables.Tombstones, Prefix));
        for (var partition = 0; partition < topic.Partitions.Count; partition++)
        {
            var row = Prefix.Number(partition).Raw(Encoding.UTF8.GetBytes(key));
            if (Store.Get(EventTables.LastValues, row) is { } last && offsets.Contains(PlaceIn(last).LogOffset))
            {
                Store.Delete(EventTables.LastValues, row);
            }
        }

        foreach (var offset in offsets)
        {
            Store.Delete(EventTables.Tombstones, Prefix.Number(offset));
        }
    }

    /// <summary>Takes offsets that have become gaps out of the index, so that no later step drops them again.</summary>
    public void Forget(long first, long last)
    {
        foreach (var row in Store.RowsWithPrefix(EventTables.LastValues, Prefix))
        {
            var offset = PlaceIn(row.Value).LogOffset;
            if (offset >= first && offset <= last)
            {
                Store.Delete(EventTables.LastValues, row.Key);
            }
        }
    }

    /// <summary>Forgets the index. If compaction is turned on again, it begins at the first event.</summary>
    public void Clear()
    {
        Array.ForEach([EventTables.LastValues, EventTables.Tombstones, EventTables.Compactions], each => Store.DeletePrefix(each, Prefix));
        _progress = null;
    }

    private static PlacedEvent PlaceIn(byte[] row) =>
        FieldCoding.Decode(row, static (ref from) => new PlacedEvent(from.Number(), from.Number(), (int)from.Number(), from.Number()));

    /// <returns>The last event of each key among the next events, in order. The others never reach the store.</returns>
    private List<(Event Event, PlacedEvent Placed)> ReadNext(long nowUnixMs, List<PlacedEvent> dropped)
    {
        Dictionary<(int Partition, string Key, bool IsBinary), (Event Event, PlacedEvent Placed)> latest = [];
        var from = Math.Min(End + 1, Log.NextKept(Next));
        var through = Math.Min(End, from + MaxOffsets - 1);
        var bytes = 0L;
        State.IsBehind = through < End;
        foreach (var (each, placed) in topic.Partitions.Place(from, through))
        {
            State.SeenOffset = placed.LogOffset;
            State.SeenUnixMs = Log.Ceilings.Limit(placed.LogOffset, each.AtUnixMs);
            var isReady = State.SeenUnixMs + LagMs <= nowUnixMs && !each.IsLost;
            if (!isReady || latest.Count == MaxKeys || bytes >= MaxBytes)
            {
                State.IsBehind = isReady;
                through = placed.LogOffset - 1;
                break;
            }

            bytes += placed.Bytes;
            if (Log.IsHidden(each))
            {
                dropped.Add(placed);
                continue;
            }

            var key = (placed.Partition, each.Key, IsBinary: each.Form?.Key is not null);
            if (latest.TryGetValue(key, out var earlier))
            {
                dropped.Add(earlier.Placed);
            }

            if (key.IsBinary || key.Key.Length > 0)
            {
                latest[key] = (each, placed);
            }
        }

        State.Through = Math.Max(State.Through, through);
        return [.. latest.Values.OrderBy(each => each.Placed.LogOffset)];
    }

    private void Index(Event each, PlacedEvent placed, long nowUnixMs, List<PlacedEvent> dropped)
    {
        var key = Prefix.Number(placed.Partition).Raw((each.Form?.Key ?? Encoding.UTF8.GetBytes(each.Key)).Span);
        if (Store.Get(EventTables.LastValues, key) is { } earlier)
        {
            dropped.Add(PlaceIn(earlier));
        }

        Store.PutNumbers(EventTables.LastValues, key, placed.LogOffset, placed.Bytes, placed.Partition, placed.Run);
        if (IsTombstone(each))
        {
            var row = new RecordWriter();
            row.Number(nowUnixMs);
            row.Bytes(key);
            Store.Put(EventTables.Tombstones, Prefix.Number(placed.LogOffset), row.Written.Span);
            State.Tombstone ??= new(placed.LogOffset, nowUnixMs);
        }
    }

    private void ExpireTombstones(long nowUnixMs, List<PlacedEvent> dropped)
    {
        if (State.Tombstone is not { } oldest || ExpiryOf(oldest) > nowUnixMs)
        {
            return;
        }

        State.Tombstone = null;
        var rows = Store.Rows(EventTables.Tombstones, Prefix.Number(oldest.Offset).Span.ToArray(), StoreKey.PrefixEnd(Prefix));
        foreach (var (count, row) in rows.Index())
        {
            var value = new CompactReader(row.Value);
            var tombstone = new Tombstone(new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number(), value.Number());
            if (count == MaxKeys || ExpiryOf(tombstone) > nowUnixMs)
            {
                State.Tombstone = tombstone;
                State.IsBehind |= count == MaxKeys;
                return;
            }

            Store.Delete(EventTables.Tombstones, row.Key);
            var key = value.Bytes().Span;
            if (Store.Get(EventTables.LastValues, key) is { } last && PlaceIn(last).LogOffset == tombstone.Offset)
            {
                dropped.Add(PlaceIn(last));
                Store.Delete(EventTables.LastValues, key);
            }
        }
    }

    /// <summary>Forgets keys whose last event retention has removed. It goes round the index faster than steps can add keys.</summary>
    private void Sweep(int count)
    {
        if (count == 0 || !topic.Options.HasRetention)
        {
            return;
        }

        var from = State.SweptKey is [] ? Prefix.Span.ToArray() : State.SweptKey;
        var rows = Store.Rows(EventTables.LastValues, from, StoreKey.PrefixEnd(Prefix)).Take(count + 1).ToList();
        State.SweptKey = rows.Count > count ? rows[^1].Key : [];
        foreach (var row in rows.Where(row => !topic.Partitions.Has(PlaceIn(row.Value))))
        {
            Store.Delete(EventTables.LastValues, row.Key);
        }
    }

    private long ExpiryOf(Tombstone tombstone) => Log.Ceilings.Limit(tombstone.Offset, tombstone.ReachedUnixMs)
        + (topic.Options.TombstoneRetentionMs is > 0 and var keptMs ? Math.Min(keptMs, EventRules.CenturyMs) : DefaultTombstoneRetentionMs);

    private sealed record Tombstone(long Offset, long ReachedUnixMs);

    private sealed class Progress
    {
        /// <summary>The index has the events through this offset.</summary>
        public long Through { get; set; }

        /// <summary>The last event that a step has looked at.</summary>
        public long SeenOffset { get; set; }

        /// <summary>Its time. No event after <see cref="Through"/> is older.</summary>
        public long SeenUnixMs { get; set; }

        public bool IsBehind { get; set; }

        /// <summary>The oldest one that is kept.</summary>
        public Tombstone? Tombstone { get; set; }

        public byte[] SweptKey { get; set; } = [];

        public static Progress Read(byte[]? row) => row is null ? new() : FieldCoding.Decode(row, static (ref from) => new Progress
        {
            Through = from.Number(),
            SeenOffset = from.Number(),
            SeenUnixMs = from.Number(),
            IsBehind = from.Flag(),
            Tombstone = from.Flag() ? new(from.Number(), from.Number()) : null,
            SweptKey = from.Bytes().ToArray(),
        });

        public ReadOnlySpan<byte> Encode()
        {
            var row = new RecordWriter();
            row.Numbers(Through, SeenOffset, SeenUnixMs, IsBehind ? 1 : 0);
            row.Optional(Tombstone, static (to, oldest) => to.Numbers(oldest.Offset, oldest.ReachedUnixMs));
            row.Bytes(SweptKey);
            return row.Written.Span;
        }
    }
}
