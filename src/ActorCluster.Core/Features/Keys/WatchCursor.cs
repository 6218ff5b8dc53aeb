using ActorCluster.Core.Keys.Reading;

namespace ActorCluster.Core.Kv;

/// <summary>Where one watch stands in the changes of the store. It hands out each change once, in order, and revisions whole.</summary>
/// <param name="keys">The watched keys.</param>
/// <param name="from">The first revision.</param>
internal class WatchCursor(KeyRange keys, Revision from)
{
    /// <summary>A read ends before the revision that would take it past this size. gRPC's clients refuse messages over 4 MiB.</summary>
    private const int MaxReadBytes = 1 << 20;

    /// <summary>A read also ends after it has looked at so many changes: other watches of the same stream wait meanwhile.</summary>
    private const int MaxLookedAt = 50_000;

    /// <summary>The same for changes in the store, which take longer.</summary>
    private const int MaxStoredLookedAt = 2_000;

    /// <summary>A revision with more than this for one watch is not held in memory.</summary>
    private const int MaxHeldBytes = 4 << 20;

    public KeyRange Keys => keys;

    public bool SkipsPuts { get; init; }

    public bool SkipsDeletions { get; init; }

    /// <summary>The changes after this revision need their previous versions; null if none does.</summary>
    internal Revision? PreviousAfter { get; init; }

    /// <summary>The first revision that was not read yet.</summary>
    public Revision Next { get; private set; } = from;

    /// <summary>Reads the next changes. There may be more while <see cref="Next"/> is not beyond the view's revision.</summary>
    /// <returns>Null if a compaction has removed changes that were not read.</returns>
    public List<KeyChange>? Read(ChangeView view)
    {
        if (Next < view.Oldest)
        {
            return null;
        }

        var changes = view.From(Next);
        List<KeyChange> found = [];
        var (bytes, whole) = (0L, 0);
        for (var i = 0; i < changes.Length; i++)
        {
            var change = changes[i];
            if (change.Revision > Next)
            {
                (Next, whole) = (change.Revision, found.Count);
                if (i >= MaxLookedAt)
                {
                    return found;
                }
            }

            if (Wants(change))
            {
                found.Add(change);
                if ((bytes += change.Bytes) > MaxReadBytes && whole > 0)
                {
                    return found[..whole];
                }
            }
        }

        SkipTo(view.Revision.Next);
        return found;
    }

    /// <summary>Reads from the changes in memory. Returns null, and does not move, if they do not suffice.</summary>
    internal List<KeyChange>? ReadRecent(ChangeView recent)
    {
        var first = Next;
        var found = Read(recent);
        if (PreviousAfter is not null && found?.Exists(LacksPrevious) == true)
        {
            (Next, found) = (first, null);
        }

        return found;
    }

    /// <summary>Reads the next changes from the store, up to a revision.</summary>
    /// <returns>
    /// A list; or one very large revision, which each enumeration reads from <paramref name="stored"/>; or null if a compaction has
    /// removed changes that were not read.
    /// </returns>
    internal IEnumerable<KeyChange>? ReadStored(FrozenKeys stored, Revision through)
    {
        if (Next < stored.Compacted)
        {
            return null;
        }

        List<KeyChange> found = [];
        var (bytes, whole, lookedAt) = (0L, 0, 0);
        foreach (var change in Changes(stored, Next, through))
        {
            if (change.Revision > Next)
            {
                (Next, whole) = (change.Revision, found.Count);
                if (lookedAt >= MaxStoredLookedAt)
                {
                    return found;
                }
            }

            lookedAt++;
            if (Matches(change))
            {
                found.Add(change);
                bytes += change.Bytes;
            }

            if (bytes > MaxReadBytes && whole > 0)
            {
                return found[..whole];
            }

            if (bytes > MaxHeldBytes)
            {
                Next = change.Revision.Next;
                return Changes(stored, change.Revision, change.Revision).Where(Matches);
            }
        }

        SkipTo(through.Next);
        return found;
    }

    internal bool Wants(KeyChange change) => change.Revision >= Next && Matches(change);

    internal void SkipTo(Revision revision) => Next = revision > Next ? revision : Next;

    private bool Matches(KeyChange change) => !(change.IsDeletion ? SkipsDeletions : SkipsPuts) && keys.Contains(change.Current.Key.Span);

    private bool LacksPrevious(KeyChange change) => change.LacksPrevious && change.Revision > PreviousAfter;

    private IEnumerable<KeyChange> Changes(FrozenKeys stored, Revision first, Revision last) =>
        stored.Changes(keys, first, withPrevious: PreviousAfter is not null).TakeWhile(change => change.Revision <= last);
}
