using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys.Rows;

/// <summary>Where a change is stored. Places order the changes of a revision; they may differ between nodes.</summary>
internal readonly record struct ChangePosition(Revision Revision, long Place);

/// <summary>A version as the indexes describe it. Its value is empty until it is loaded.</summary>
internal readonly record struct KeyVersion(KeyValue Pair, long Place, int ValueLength)
{
    public static readonly Revision Never = new(long.MaxValue);

    /// <summary>The revision that replaced this version; for a deletion, its own.</summary>
    public Revision Until { get; init; } = Pair.IsDeletion ? Pair.ModRevision : Never;

    public ReadOnlyMemory<byte> Key => Pair.Key;

    public ChangePosition Position => new(Pair.ModRevision, Place);

    public bool HasValue => Pair.Value.Length == ValueLength;

    /// <summary>What the quota counts.</summary>
    public long Bytes => Pair.Bytes - Pair.Value.Length + ValueLength;

    public bool IsVisibleAt(Revision revision) => Pair.ModRevision <= revision && revision < Until;

    /// <summary>Whether a read or a watch at the compacted revision or later can see this version.</summary>
    public bool Survives(Revision compacted) => Pair.ModRevision >= compacted || Until > compacted;
}

/// <param name="Version">The version that the change made.</param>
/// <param name="Previous">The version that it replaced, which may be compacted; null if the key did not exist.</param>
internal readonly record struct ChangeRow(KeyVersion Version, ChangePosition? Previous);
