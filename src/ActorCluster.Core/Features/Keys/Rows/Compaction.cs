using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys.Rows;

/// <summary>
/// Removes compacted versions, a slice at a time, and counts the size of those that are left. Each change names the version that it
/// replaced, so only the changes since the last compaction are visited. Readers ignore compacted versions, so nodes may differ in how
/// far they have come.
/// </summary>
internal sealed class Compaction(IStore store, Revision revision)
{
    /// <summary>Stepping over this much of a value costs about as much as visiting a change.</summary>
    private const int BytesPerStep = 16 << 10;

    /// <summary>The marks of skipped revisions must still be removed.</summary>
    private const int StepsPerSkip = CreationRuns.Length / 8;

    private readonly VersionWriter _versions = new(store);

    /// <summary>The next change to visit; null if there is none.</summary>
    private ChangePosition? _next;

    public Revision Revision { get; private set; } = revision;

    public CreationRuns Creations { get; } = new();

    public bool IsRunning => _next is not null;

    /// <inheritdoc cref="KvStore.Bytes"/>
    public long Bytes { get; set; }

    /// <inheritdoc cref="KvStore.CompactedDeletionBytes"/>
    public long DeletionBytes { get; set; }

    /// <summary>Continues where a checkpoint's store was saved. An empty store has nothing to continue.</summary>
    public static Compaction Open(IStore store, Revision revision)
    {
        if (store.Get(KeyTables.Progress, [0]) is not { } row)
        {
            return new(store, revision);
        }

        var reader = new CompactReader(row);
        return new(store, revision)
        {
            Bytes = reader.Number(),
            DeletionBytes = reader.Number(),
            _next = reader.IsAtEnd ? null : new ChangePosition(new(reader.Number()), reader.Number()),
        };
    }

    public void Save() => store.PutNumbers(
        KeyTables.Progress, [0], _next is { } next ? [Bytes, DeletionBytes, next.Revision.Value, next.Place] : [Bytes, DeletionBytes]);

    public void Begin(Revision through)
    {
        // The last compaction has kept the deletions of its own revision, so that revision is visited again.
        _next = _next?.Revision < Revision ? _next : new ChangePosition(Revision, 0);
        (Revision, DeletionBytes) = (through, 0);
    }

    public void Continue(long steps)
    {
        while (steps > 0 && _next is { } from)
        {
            _next = VisitFrom(from, ref steps);
            RemoveMarks(from.Revision, _next?.Revision ?? Revision);
        }
    }

    /// <summary>Stops when the steps are used up, or to skip a run of creations. Returns where to go on; null at the end.</summary>
    private ChangePosition? VisitFrom(ChangePosition from, ref long steps)
    {
        foreach (var change in store.ScanChanges(from, Revision, valuesOf: null))
        {
            if (steps <= 0)
            {
                return change.Version.Position;
            }

            if (Creations.EndOf(change.Version.Position) is { } end)
            {
                steps -= StepsPerSkip;
                return end.Revision <= Revision ? end : null;
            }

            Visit(change);
            steps -= 1 + (change.Version.ValueLength / BytesPerStep);
        }

        return null;
    }

    private void Visit(ChangeRow change)
    {
        var version = change.Version;
        if (change.Previous is { } previous && previous.Revision < Revision)
        {
            Bytes -= _versions.RemovePast(version.Key, previous)?.Bytes ?? 0;
        }

        if (!version.Survives(Revision))
        {
            Bytes -= _versions.RemovePast(version.Key, version.Position)?.Bytes ?? 0;
        }
        else if (version.Pair.IsDeletion)
        {
            DeletionBytes += version.Bytes;
        }
    }

    private void RemoveMarks(Revision from, Revision before)
    {
        using var marks = store.Scan(KeyTables.Unordered, new StoreKey().Number(from.Value), new StoreKey().Number(before.Value));
        while (marks.MoveNext())
        {
            store.Delete(KeyTables.Unordered, marks.Key);
        }
    }
}
