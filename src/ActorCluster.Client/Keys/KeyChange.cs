namespace ActorCluster.Client;

/// <summary>A put or a deletion that a watch has seen.</summary>
/// <param name="Key">The key.</param>
/// <param name="Revision">The store's revision that it belongs to. All changes of one transaction have the same.</param>
/// <param name="Current">The key after a put; null after a deletion.</param>
/// <param name="Previous">The key before, if it existed, is not compacted, and <see cref="WatchOptions.WithPrevious"/> is set.</param>
public sealed record KeyChange(Bytes Key, long Revision, KeyValue? Current, KeyValue? Previous);

/// <summary>What a watch covers.</summary>
public sealed class WatchOptions
{
    /// <summary>Watch all keys that begin with the given one.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>The first revision; 0: the next one after the enumeration has begun.</summary>
    public long From { get; init; }

    /// <summary>Begin with the keys as they were before the first revision, as puts in the order of the keys.</summary>
    public bool WithExisting { get; init; }

    /// <summary>Fill in <see cref="KeyChange.Previous"/>.</summary>
    public bool WithPrevious { get; init; }
}
