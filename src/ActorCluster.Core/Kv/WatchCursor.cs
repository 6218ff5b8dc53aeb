namespace ActorCluster.Core.Kv;

/// <summary>Where one watch stands in the changes of the store. It hands out each change once, in order, and revisions whole.</summary>
/// <param name="keys">The watched keys.</param>
/// <param name="from">The first revision.</param>
public class WatchCursor(KeyRange keys, Revision from)
{
    /// <summary>A read ends before the revision that would take it past this size. gRPC's clients refuse messages over 4 MiB.</summary>
    private const int MaxReadBytes = 1 << 20;

    /// <summary>A read also ends after it has looked at so many changes: other watches of the same stream wait meanwhile.</summary>
    private const int MaxLookedAt = 50_000;

    public KeyRange Keys => keys;

    public bool SkipsPuts { get; init; }

    public bool SkipsDeletions { get; init; }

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

    internal bool Wants(KeyChange change) =>
        change.Revision >= Next && !(change.IsDeletion ? SkipsDeletions : SkipsPuts) && keys.Contains(change.Current.Key.Span);

    internal void SkipTo(Revision revision) => Next = revision > Next ? revision : Next;
}
