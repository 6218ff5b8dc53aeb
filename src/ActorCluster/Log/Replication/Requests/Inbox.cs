using System.Collections.Concurrent;

namespace ActorCluster.Replication.Requests;

/// <summary>
/// A queue of requests for the member's role. Any thread adds items, and the role takes all of them. Only the first item wakes the role.
/// For example: 64 clients write while the leader waits for its disk; the leader is woken once, and finds 64 commands.
/// </summary>
/// <param name="wake">Wakes the role.</param>
internal sealed class Inbox<T>(Action wake)
{
    private readonly ConcurrentQueue<T> _waiting = new();
    private readonly Lock _taking = new();

    /// <summary>The oldest item, once it was looked at. After a peek, a concurrent queue keeps up to 32 taken items alive.</summary>
    private readonly Stack<T> _putBack = new();
    private int _isWoken;

    private bool IsEmpty
    {
        get
        {
            lock (_taking)
            {
                return _putBack.Count == 0 && _waiting.IsEmpty;
            }
        }
    }

    public void Add(T item)
    {
        _waiting.Enqueue(item);
        if (Interlocked.Exchange(ref _isWoken, 1) == 0)
        {
            wake();
        }
    }

    /// <summary>
    /// Whether any item waits. The role checks after each message. While items remain, new ones do not wake the role; once the queue is
    /// empty, the next item does.
    /// </summary>
    public bool HasAny()
    {
        if (IsEmpty)
        {
            // Clear the flag, then check again: an item added between the two checks may have found the flag set and not woken the role.
            Interlocked.Exchange(ref _isWoken, 0);
        }

        return !IsEmpty;
    }

    public bool TryTake([System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out T item)
    {
        lock (_taking)
        {
            return _putBack.TryPop(out item) || _waiting.TryDequeue(out item);
        }
    }

    /// <summary>Drops the oldest items that have ended. Without a leader the role takes none, and clients go on adding.</summary>
    public void DropEnded(Func<T, bool> hasEnded)
    {
        lock (_taking)
        {
            while (TryTake(out var item))
            {
                if (!hasEnded(item))
                {
                    _putBack.Push(item);
                    return;
                }
            }
        }
    }
}
