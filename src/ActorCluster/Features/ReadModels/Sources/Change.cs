using ActorCluster.Core.Events;

namespace ActorCluster.ReadModels.Sources;

/// <summary>A position in a source, with a fingerprint of what stands there; 0 if there is none.</summary>
internal readonly record struct Checkpoint(long Position, long Mark = 0);

/// <summary>An event of a topic, or a new version of a key or a saga in the form of an event.</summary>
/// <param name="Event">What has happened.</param>
/// <param name="Stamp">Its fingerprint.</param>
/// <param name="After">Where the read model is after it; null within a transaction, which must not be split.</param>
internal sealed record Change(Event Event, long Stamp, Checkpoint? After)
{
    /// <summary>The key or the saga is gone.</summary>
    public bool IsDeletion { get; init; }

    /// <summary>The event deletes its key from a compacted topic.</summary>
    public bool IsTombstone { get; init; }

    /// <summary>The version of the key or the saga that the read model took last.</summary>
    public Event? Previous { get; init; }

    /// <summary><see cref="Previous"/> is of a deleted saga that had the same ID.</summary>
    public bool FollowsDeletion { get; init; }

    /// <summary>Names it after a restart, and at every node that has seen the same versions.</summary>
    public string Id => Digest.Short($"{Stamp} {Event.Key}");

    public static Change Of(Event source)
    {
        var stamp = Digest.Stamp(source.Offset.Value ^ (source.AtUnixMs << 20), source.Data.Span);
        return new Change(source, stamp, new Checkpoint(source.Offset.Value, stamp));
    }
}

/// <summary>The changes of one transaction of a read model.</summary>
internal sealed record ChangeBatch(IReadOnlyList<Change> Changes, Checkpoint After, bool HasMore)
{
    /// <summary>What the source had lost before these changes.</summary>
    public SkippedEvents? Missed { get; init; }

    /// <summary>In the first batch of a topic: the last offset that was removed before the tables were made.</summary>
    public long BuiltAfter { get; init; }

    /// <summary>How many keys or sagas must follow before the position can move.</summary>
    public int Left { get; init; }

    /// <summary>The source has cut it by the size of the previous versions too.</summary>
    public bool CountsPrevious { get; init; }

    /// <summary>The shortest beginning that may be committed; null if that is the whole batch.</summary>
    public ChangeBatch? FirstTransaction() =>
        Changes.TakeWhile(change => change.After is null).Count() + 1 is var count && count < Changes.Count ? Before(count) : null;

    /// <summary>The longest beginning with at most so many changes that may be committed; null if there is none.</summary>
    public ChangeBatch? Before(int count)
    {
        while (count > 0 && Changes[count - 1].After is null)
        {
            count--;
        }

        return count == 0 ? null
            : this with { Changes = [.. Changes.Take(count)], After = Changes[count - 1].After!.Value, HasMore = true };
    }
}

/// <summary>Events that a read model did not take: how many, the last one, and why.</summary>
internal sealed record SkippedEvents(long Count, Offset Last, string? Reason);
