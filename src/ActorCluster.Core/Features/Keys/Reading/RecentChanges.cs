using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys.Reading;

/// <summary>
/// The last few megabytes of changes, in whole revisions. Watches read here, each at its own pace, so none needs a queue. A compaction
/// spares them, so a watch that is a moment behind does not fail. A slot that a <see cref="ChangeView"/> shows is never written again.
/// </summary>
/// <param name="oldest">The first revision that will be added.</param>
internal sealed class RecentChanges(Revision oldest)
{
    private const long KeptBytes = 4 << 20;

    /// <summary>Room for the changes between two views. With more, every watch must read the store.</summary>
    private const long BatchBytes = 8 << 20;

    private KeyChange[] _changes = [];
    private int _count;
    private int _sealed;
    private long _bytes;
    private Revision _oldest = oldest;

    public long Bytes => _bytes;

    /// <summary>Keeps only enough for the watches that are a moment behind.</summary>
    public void Shrink() => Trim(KeptBytes / 64);

    /// <summary>False once a revision has turned out too large.</summary>
    public bool Keeps(Revision revision) => revision >= _oldest;

    public void Add(KeyChange change)
    {
        if (_count == _changes.Length)
        {
            Array.Resize(ref _changes, Math.Max(16, _count * 2));
        }

        _changes[_count++] = change;
        _bytes += change.Bytes;
        if (_bytes > (2 * KeptBytes) + BatchBytes)
        {
            Trim(BatchBytes);
        }
    }

    /// <summary>Ends a revision.</summary>
    public void Seal() => _sealed = _count;

    public ChangeView View(Revision compacted, Revision newest)
    {
        var view = new ChangeView(_changes.AsMemory(0, _sealed), _oldest, compacted, newest);
        if (_bytes > 2 * KeptBytes)
        {
            Trim(KeptBytes);
        }

        return view;
    }

    private void Trim(long keptBytes)
    {
        var dropped = 0;
        for (; dropped < _count && (_bytes > keptBytes || !Keeps(_changes[dropped].Revision)); dropped++)
        {
            _bytes -= _changes[dropped].Bytes;
            _oldest = _changes[dropped].Revision.Next;
        }

        var kept = new KeyChange[Math.Min(_changes.Length, 4 * (_count - dropped))];
        _changes.AsSpan(dropped.._count).CopyTo(kept);
        (_changes, _count, _sealed) = (kept, _count - dropped, Math.Max(0, _sealed - dropped));
    }
}
