using ActorCluster.Core.Keys;

namespace ActorCluster.Core.Kv;

/// <summary>A put or a deletion of one key.</summary>
/// <param name="Current">The version that it made. A deletion has only the key and the revision.</param>
/// <param name="Previous">The version before; null if the key did not exist, and possibly if that version is compacted.</param>
internal readonly record struct KeyChange(KeyValue Current, KeyValue? Previous)
{
    public bool IsDeletion => Current.IsDeletion;

    internal bool LacksPrevious => Previous is null && Current.Version != 1;

    public Revision Revision => Current.ModRevision;

    /// <summary>The size of both versions.</summary>
    public long Bytes => Current.Bytes + (Previous?.Bytes ?? 0);
}

/// <summary>The changes of all keys up to one revision, oldest first. A view never changes, so any thread may read it.</summary>
/// <param name="Changes">Every change from <paramref name="Oldest"/> through <paramref name="Revision"/>.</param>
/// <param name="Oldest">A running watch can go on from this revision. Not later than <paramref name="Compacted"/>.</param>
/// <param name="Compacted">A new watch can begin at this revision.</param>
/// <param name="Revision">The store's revision.</param>
internal sealed record ChangeView(ReadOnlyMemory<KeyChange> Changes, Revision Oldest, Revision Compacted, Revision Revision)
{
    /// <summary>The view of an empty store.</summary>
    public static readonly ChangeView Empty = new(default, default, default, Revision.First);

    public LostRevisions Lost { get; init; } = LostRevisions.None;

    /// <summary>The changes of a revision and of all later ones.</summary>
    public ReadOnlySpan<KeyChange> From(Revision revision) => Changes.Span[PlaceOf(Changes.Span, revision)..];

    /// <summary>How many changes are older than a revision.</summary>
    internal static int PlaceOf(ReadOnlySpan<KeyChange> changes, Revision revision)
    {
        var (low, high) = (0, changes.Length);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = changes[middle].Revision < revision ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}

/// <summary>Asks for the changes that the store keeps.</summary>
internal sealed record ChangesQuery : KvQuery;

/// <summary>The answer to a <see cref="ChangesQuery"/>.</summary>
internal sealed record ChangesQueryResult(ChangeView View) : QueryResult;
