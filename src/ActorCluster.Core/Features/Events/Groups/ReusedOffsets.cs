using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// A restored state gives its next events the offsets of events that it has lost. A webhook's receiver would drop them as duplicates, so
/// their IDs also get their times.
/// </summary>
internal static class ReusedOffsets
{
    /// <summary>The empty key → the clock of the first restored state.</summary>
    public static readonly Table Rows = new(242);

    /// <summary>Later events may have reused offsets; null if none has.</summary>
    public static long? AfterUnixMs(IStoreReader store) => store.Get(Rows, []) is { } row ? new CompactReader(row).Number() : null;

    /// <summary>An earlier mark stays, so that no event's ID changes.</summary>
    public static void Mark(IStore store, long nowUnixMs) => store.Put(Rows, [], RowOf(AfterUnixMs(store) ?? nowUnixMs));

    public static ReadOnlySpan<byte> RowOf(long afterUnixMs)
    {
        var row = new RecordWriter();
        row.Number(afterUnixMs);
        return row.Written.Span;
    }
}
