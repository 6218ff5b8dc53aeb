using ActorCluster.Core.Overload;
using ActorCluster.Core.Raft;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Replication.Requests;

/// <summary>A client's command from its arrival to its answer. Thread-safe; only the first answer counts.</summary>
/// <param name="number">The request number. Together with this node's ID, it names the command in the log.</param>
/// <param name="bytes">The payload of the log entry: the client's command and its request name.</param>
/// <param name="size">The size of the client's command in bytes.</param>
internal sealed class PendingCommand(long number, ReadOnlyMemory<byte> bytes, int size) : QueuedWrite
{
    private const long Waiting = 0;
    private const long Withdrawn = -1;

    private readonly TaskCompletionSource<Answer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenRegistration _cancellation;
    private long _handedInTerm;

    public long Number => number;

    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <summary>Null if the command is large, or has bypassed admission.</summary>
    public IAdmittedCommand? Admitted { get; init; }

    /// <summary>Null unless the command is bulk. See <see cref="Requests.BulkSubjects"/>.</summary>
    public string[]? BulkSubjects { get; init; }

    public override bool IsBulk => BulkSubjects is not null;

    public int Size => size;

    public override int EntryBytes => bytes.Length;

    /// <inheritdoc cref="IAdmittedCommand.IsThrottled"/>
    public bool IsThrottled { get; init; }

    /// <summary>The start of its timeout, on the monotonic clock.</summary>
    public TimeSpan SubmittedAt { get; set; }

    public Task<Answer> Task => _answer.Task;

    public bool IsCompleted => _answer.Task.IsCompleted;

    /// <summary>Whether the command waits to be handed to a leader. Until then it cannot be committed.</summary>
    public bool IsWaiting => Volatile.Read(ref _handedInTerm) == Waiting;

    /// <summary>
    /// Marks the command as handed to the leader of a term, which may append it only in that term. False if the command is completed or no
    /// longer waiting.
    /// </summary>
    public bool TryHandTo(Term leadersTerm) =>
        !IsCompleted && Interlocked.CompareExchange(ref _handedInTerm, leadersTerm.Value, Waiting) == Waiting;

    /// <summary>
    /// Makes the command wait again if it was handed to the leader of an earlier term, which did not get it into the log.
    /// </summary>
    public bool TryTakeBack(Term before)
    {
        var handed = Volatile.Read(ref _handedInTerm);
        return handed > Waiting && handed < before.Value && Interlocked.CompareExchange(ref _handedInTerm, Waiting, handed) == handed;
    }

    /// <summary>Withdraws the command if it is still waiting; it is then never handed to a leader.</summary>
    public bool TryWithdraw() => Interlocked.CompareExchange(ref _handedInTerm, Withdrawn, Waiting) == Waiting;

    /// <summary>Withdraws the command if it was last handed to the leader of this term; it is then never handed to another.</summary>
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
