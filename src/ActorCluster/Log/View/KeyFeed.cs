using ActorCluster.Core.Kv;

namespace ActorCluster.View;

/// <summary>
/// Carries changes of keys from the state machine to the watches of this node. The state machine only wakes watches; each reads on its
/// own thread, so a slow one delays nothing else. Safe for use by many threads at once.
/// </summary>
internal sealed class KeyFeed
{
    private readonly IdleWatches<KeyWatch> _idle = new();
    private readonly Lock _gate = new();
    private volatile ChangeView _latest = ChangeView.Empty;
    private volatile TaskCompletionSource _compacted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;
    private int _wantingPrevious;

    /// <summary>Whether an open watch needs the values that changes replace.</summary>
    public bool WantsPrevious => Volatile.Read(ref _wantingPrevious) > 0;

    /// <summary>The recent changes. A watch that is further behind reads the store.</summary>
    public ChangeView Latest => _latest;

    public Task NextCompaction => _compacted.Task;

    /// <summary>How many watches are open.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The state machine has applied a batch.</summary>
    public void Publish(ChangeView view)
    {
        List<KeyWatch> woken;
        lock (_gate)
        {
            var isCompacted = view.Compacted > _latest.Compacted;
            _latest = view;
            woken = _idle.Advance(view);
            if (isCompacted)
            {
                Interlocked.Exchange(ref _compacted, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            }
        }

        woken.ForEach(watch => watch.Wake());
    }

    /// <summary>Counts a new watch and wakes it once it has something to read.</summary>
    public void Open(KeyWatch watch)
    {
        Interlocked.Increment(ref _count);
        Interlocked.Add(ref _wantingPrevious, watch.PreviousAfter is null ? 0 : 1);
        WakeOnChange(watch);
    }

    public void Close(KeyWatch watch)
    {
        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _wantingPrevious, watch.PreviousAfter is null ? 0 : -1);
        TakeBack(watch);
    }

    /// <summary>Wakes a watch once, when it has something to read; that may be now. Until then its owner must not read it.</summary>
    public void WakeOnChange(KeyWatch watch)
    {
        lock (_gate)
        {
            if (_idle.TryAdd(watch))
            {
                return;
            }
        }

        watch.Wake();
    }

    /// <summary>Calls back once, when keys may have changed at a revision or later. It does not count as a watch.</summary>
    /// <returns>Calls it off.</returns>
    public Action WakeOnce(KeyRange keys, Revision from, Action wake)
    {
        var watch = new KeyWatch(keys, from, _ => wake());
        lock (_gate)
        {
            // Changes of other keys since then must not wake it.
            if (watch.Read(_latest) is [] && _idle.TryAdd(watch))
            {
                return () => TakeBack(watch);
            }
        }

        wake();
        return () => { };
    }

    /// <summary>Lets the owner read a watch now. False if the watch has been woken already, or is about to be.</summary>
    public bool TakeBack(KeyWatch watch)
    {
        lock (_gate)
        {
            return _idle.Remove(watch);
        }
    }

    /// <summary>Completes when one of the ranges may have changed after a revision.</summary>
    /// <returns>The revision of a range's next change; <see cref="Revision.Newest"/> if the recent changes begin later.</returns>
    public async Task<Revision> WhenChangedAsync(IEnumerable<KeyRange> ranges, long after, CancellationToken cancellationToken)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var watches = ranges.Select(keys => new KeyWatch(keys, new Revision(after + 1), _ => changed.TrySetResult())).ToList();
        watches.ForEach(Open);
        try
        {
            while (true)
            {
                await changed.Task.WaitAsync(cancellationToken);
                changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                watches.ForEach(watch => TakeBack(watch));
                if (watches.Select(watch => watch.Read(Latest)).Where(read => read is not []).ToList() is [var changes, ..])
                {
                    return changes?[0].Revision ?? Revision.Newest;
                }

                watches.ForEach(WakeOnChange);
            }
        }
        finally
        {
            watches.ForEach(Close);
        }
    }
}

/// <summary>A watch of a <see cref="KeyFeed"/>.</summary>
/// <param name="keys">The watched keys.</param>
/// <param name="from">The first revision.</param>
/// <param name="wake">Tells its owner to read. It may run on the state machine's thread, and must return at once.</param>
internal class KeyWatch(KeyRange keys, Revision from, Action<KeyWatch> wake) : WatchCursor(keys, from)
{
    public void Wake() => wake(this);
}
