using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Cleanup;

/// <summary>
/// Where the latest erasures had rows, so that a node rewrites only those files of its store. The ranges have the erased keys, so they are
/// neither stored nor replicated. A node that lacks them, as after loading a snapshot, rewrites the whole tables.
/// </summary>
internal sealed class ErasedRows
{
    private const int MaxRanges = 20_000;

    private readonly List<(long Index, RowRange Range)> _ranges = [];

    /// <summary>The list has all erasures after this entry; null before the first.</summary>
    private long? _knownAfter;

    /// <summary>The tables that can have the data of events.</summary>
    public static IEnumerable<Table> Tables =>
    [
        EventTables.Versions, EventTables.Entries, EventTables.Snapshots, EventTables.Copies, EventTables.Delayed,
        EventTables.ErasedVersions, EventTables.LastValues, EventTables.Tombstones, EventTables.Compactions, EventTables.Requests,
    ];

    /// <summary>The range belongs to the erasure that <see cref="Seal"/> gets next.</summary>
    public void Add(RowRange range)
    {
        if (_ranges.Count <= MaxRanges)
        {
            _ranges.Add((long.MaxValue, range));
        }
    }

    /// <param name="index">The entry of an erasure.</param>
    /// <param name="previous">The entry of the erasure before it.</param>
    public void Seal(long index, long previous)
    {
        _knownAfter ??= previous;
        if (_ranges.Count > MaxRanges)
        {
            _ranges.Clear();
            _knownAfter = index;
        }

        for (var i = _ranges.Count - 1; i >= 0 && _ranges[i].Index == long.MaxValue; i--)
        {
            _ranges[i] = (index, _ranges[i].Range);
        }
    }

    /// <summary>The ranges of the erasures after one entry and through another; null if some are not known.</summary>
    public List<RowRange>? Between(long after, long through) =>
        _knownAfter <= after && after <= through ? [.. _ranges.Where(each => each.Index <= through).Select(each => each.Range)] : null;

    /// <summary>The erasures through this entry have left the files.</summary>
    public void Drop(long through)
    {
        _ranges.RemoveAll(each => each.Index <= through);
        _knownAfter = _knownAfter < through ? through : _knownAfter;
    }
}
