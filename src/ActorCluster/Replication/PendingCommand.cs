using ActorCluster.Core.Raft;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Replication;

/// <summary>
/// A client's command from its arrival to its answer. Safe for use by many threads at once; answered once, whoever comes first.
/// </summary>
/// <param name="number">Its name in the log, beside this node's.</param>
/// <param name="bytes">What stands in the log: the client's command, and its name.</param>
/// <param name="size">The bytes of the client's command.</param>
/// <param name="arrivedAt">On the monotonic clock.</param>
internal sealed class PendingCommand(long number, ReadOnlyMemory<byte> bytes, int size, TimeSpan arrivedAt)
{
    private const long Waiting = 0;
    private const long Withdrawn = -1;

    private readonly TaskCompletionSource<Answer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenRegistration _cancellation;
    private long _handedInTerm;

    public long Number => number;

    public ReadOnlyMemory<byte> Bytes => bytes;

    public int Size => size;

    public TimeSpan ArrivedAt => arrivedAt;

    public Task<Answer> Task => _answer.Task;

    public bool IsCompleted => _answer.Task.IsCompleted;

    /// <summary>No leader has it: it is in no log.</summary>
    public bool IsWaiting => Volatile.Read(ref _handedInTerm) == Waiting;

    /// <summary>
    /// It goes to the leader of a term, which may append it in that term alone. False where nobody waits for it any more.
    /// </summary>
    public bool TryHandTo(Term leadersTerm) =>
        !IsCompleted && Interlocked.CompareExchange(ref _handedInTerm, leadersTerm.Value, Waiting) == Waiting;

    /// <summary>It was handed to a leader of an earlier term than this one, which did not get it into the log: it waits again.</summary>
    public bool TryTakeBack(Term before)
    {
        var handed = Volatile.Read(ref _handedInTerm);
        return handed > Waiting && handed < before.Value && Interlocked.CompareExchange(ref _handedInTerm, Waiting, handed) == handed;
    }

    /// <summary>Whether it still waited, and will never be handed to a leader.</summary>
    public bool TryWithdraw() => Interlocked.CompareExchange(ref _handedInTerm, Withdrawn, Waiting) == Waiting;

    /// <summary>Whether the leader of this term had it last; then it will never be handed to another.</summary>
    public bool TryWithdrawFrom(Term term) => Interlocked.CompareExchange(ref _handedInTerm, Withdrawn, term.Value) == term.Value;

    /// <summary>Lets the client give up. The command may still be applied.</summary>
    public void CancelWith(CancellationToken cancellationToken, Action<PendingCommand> ended)
    {
        if (cancellationToken.CanBeCanceled)
        {
            _cancellation = cancellationToken.UnsafeRegister(_ => Cancel(cancellationToken, ended), null);
        }
    }

    public bool TryComplete(Answer answer)
    {
        if (!_answer.TrySetResult(answer))
        {
            return false;
        }

        _cancellation.Unregister();
        return true;
    }

    private void Cancel(CancellationToken token, Action<PendingCommand> ended)
    {
        if (_answer.TrySetCanceled(token))
        {
            ended(this);
        }
    }
}
