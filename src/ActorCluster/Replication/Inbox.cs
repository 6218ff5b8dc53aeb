using System.Collections.Concurrent;

namespace ActorCluster.Replication;

/// <summary>
/// What waits for the member's role. Any thread adds; the role takes all that is there. However many come, only the first one wakes the
/// role.
/// For example: 64 clients write while the leader waits for its disk; it is woken once, and finds 64 commands.
/// </summary>
/// <param name="wake">Wakes the role.</param>
internal sealed class Inbox<T>(Action wake)
{
    private readonly ConcurrentQueue<T> _waiting = new();
    private readonly Lock _taking = new();
    private int _isWoken;

    public void Add(T item)
    {
        _waiting.Enqueue(item);
        if (Interlocked.Exchange(ref _isWoken, 1) == 0)
        {
            wake();
        }
    }

    /// <summary>
    /// Whether anything waits. The role asks after each message: while it leaves something here it is not woken again, and where nothing is
    /// here the next one wakes it.
    /// </summary>
    public bool HasAny()
    {
        if (_waiting.IsEmpty)
        {
            // First the flag, then another look: what came between the two looks may have found the flag set, and woken nobody.
            Interlocked.Exchange(ref _isWoken, 0);
        }

        return !_waiting.IsEmpty;
    }

    public bool TryTake([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out T item)
    {
        lock (_taking)
        {
            return _waiting.TryDequeue(out item);
        }
    }

    /// <summary>Drops the oldest items that have ended. Without a leader the role takes none, and clients go on adding.</summary>
    public void DropEnded(Func<T, bool> hasEnded)
    {
        lock (_taking)
        {
            while (_waiting.TryPeek(out var item) && hasEnded(item))
            {
                _waiting.TryDequeue(out _);
            }
        }
    }
}
