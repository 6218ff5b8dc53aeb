namespace ActorCluster.Core.Kv;

/// <summary>
/// Forgets old versions of keys. Only a key that has changed since the last compaction can have any, so a few changes among many keys
/// cost little. With many changes a walk over all keys is cheaper than looking each one up.
/// </summary>
/// <param name="isWalkDue">A snapshot can hold versions that were already compacted; no change leads to those.</param>
internal sealed class Compaction(bool isWalkDue)
{
    /// <summary>Looking a key up costs about as much as walking over so many.</summary>
    private const int KeysPerLookup = 8;

    private readonly List<ReadOnlyMemory<byte>> _changedKeys = [];
    private bool _isWalkDue = isWalkDue;
    private Revision? _due;

    public bool IsPlanned => _due is not null;

    /// <summary>Notes what the next <see cref="Forget"/> has to look at.</summary>
    /// <param name="changes">The store's changes, still with the revision of the last compaction.</param>
    /// <param name="revision">The revision of this one.</param>
    /// <param name="keyCount">How many keys the tree has.</param>
    public void Plan(ChangeView changes, Revision revision, int keyCount)
    {
        // The last compaction has kept the deletions of its own revision.
        var since = changes.From(changes.Compacted);
        var compacted = since[..ChangeView.PlaceOf(since, revision.Next)];
        _due = revision;
        _isWalkDue |= _changedKeys.Count + compacted.Length > keyCount / KeysPerLookup;
        for (var i = 0; i < compacted.Length && !_isWalkDue; i++)
        {
            _changedKeys.Add(compacted[i].Current.Key);
        }
    }

    /// <summary>Does what was planned.</summary>
    /// <returns>The keys that are left, in this tree or a new one, and the size of the forgotten versions.</returns>
    public (KeyTree Keys, long FreedBytes) Forget(KeyTree keys)
    {
        if (_due is not { } revision)
        {
            return (keys, 0);
        }

        // Removing keys leaves gaps in the tree. It is built anew once they outnumber the keys.
        var left = _isWalkDue || keys.Removed + _changedKeys.Count > keys.Count ? Walk(keys, revision) : (keys, LookUp(keys, revision));
        _changedKeys.Clear();
        (_due, _isWalkDue) = (null, false);
        return left;
    }

    private static (KeyTree Keys, long FreedBytes) Walk(KeyTree keys, Revision revision)
    {
        var (left, freedBytes) = (new KeyTree.Builder(), 0L);
        foreach (var history in keys.Walk(KeyRange.Prefix(default)))
        {
            freedBytes += history.Compact(revision);
            if (history.Count > 0)
            {
                left.Add(history);
            }
        }

        return (left.Build(), freedBytes);
    }

    private long LookUp(KeyTree keys, Revision revision)
    {
        var freedBytes = 0L;
        foreach (var key in _changedKeys)
        {
            var history = keys.Find(key.Span);
            freedBytes += history?.Compact(revision) ?? 0;
            if (history is { Count: 0 })
            {
                keys.Remove(key.Span);
            }
        }

        return freedBytes;
    }
}
