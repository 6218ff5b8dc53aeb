namespace ActorCluster.Core.Kv;

/// <summary>
/// The versions of all keys in the order in which they were written. Watches read here, each at its own pace, so none needs a queue.
/// A place of the array that a <see cref="ChangeView"/> shows is never written again.
/// </summary>
internal sealed class ChangeLog
{
    /// <summary>A compaction spares so much at the end of the log: a watch that is a moment behind must not fail.</summary>
    private const long SparedBytes = 4 << 20;

    private KeyChange[] _changes = [];
    private int _count;
    private int _sealed;
    private Revision _oldest;

    /// <summary>What a snapshot must say besides the keys, so that <see cref="Of"/> finds this log again.</summary>
    public ChangeOrder Order { get; private init; } = new(default);

    /// <summary>Sorts the versions of a snapshot by their revisions.</summary>
    public static ChangeLog Of(KeyTree keys, Revision compacted, Revision newest, ChangeOrder order)
    {
        var kept = new List<KeyChange>(keys.Count);
        foreach (var history in keys.Walk(KeyRange.Prefix(default)))
        {
            for (var i = history.FirstAfter(new Revision(compacted.Value - 1)); i < history.Count; i++)
            {
                kept.Add(new KeyChange(history[i], i > 0 && !history[i - 1].IsDeletion ? history[i - 1] : null));
            }
        }

        // Every revision after the first has a change, so a counting sort needs no more counters than there are changes.
        var revisions = newest.Value - compacted.Value;
        if (revisions < 0 || revisions > kept.Count + 1 || kept.Exists(change => change.Revision > newest))
        {
            throw new FormatException($"the keys do not have the revisions from {compacted} through {newest}");
        }

        var places = new int[revisions + 2];
        kept.ForEach(change => places[change.Revision.Value - compacted.Value + 1]++);
        for (var i = 1; i < places.Length; i++)
        {
            places[i] += places[i - 1];
        }

        var changes = new KeyChange[kept.Count];
        kept.ForEach(change => changes[places[change.Revision.Value - compacted.Value]++] = change);
        order.Restore(changes);
        return new ChangeLog { _changes = changes, _count = changes.Length, _sealed = changes.Length, _oldest = compacted, Order = order };
    }

    public void Add(KeyChange change)
    {
        if (_count == _changes.Length)
        {
            Array.Resize(ref _changes, Math.Max(16, _count * 2));
        }

        _changes[_count++] = change;
    }

    /// <summary>Ends a revision. False if it has no change.</summary>
    public bool Seal()
    {
        var added = _changes.AsSpan(_sealed.._count);
        Order.Note(added);
        _sealed = _count;
        return !added.IsEmpty;
    }

    public ChangeView View(Revision compacted, Revision newest) => new(_changes.AsMemory(0, _sealed), _oldest, compacted, newest);

    public void Compact(Revision revision)
    {
        Order.Compact(revision);
        var last = _sealed - 1;
        for (var bytes = 0L; last >= 0 && (bytes += _changes[last].Bytes) <= SparedBytes;)
        {
            last--;
        }

        if (last < 0)
        {
            return;
        }

        var isSpared = _changes[last].Revision < revision;
        _oldest = isSpared ? _changes[last].Revision.Next : revision;
        var first = ChangeView.PlaceOf(_changes.AsSpan(0, _sealed), _oldest);
        (_changes, _count, _sealed) = (_changes[first.._count], _count - first, _sealed - first);

        // One deletion can have replaced all values of the store.
        for (var i = 0; !isSpared && i < _sealed && _changes[i].Revision == revision; i++)
        {
            _changes[i] = _changes[i] with { Previous = null };
        }
    }
}
