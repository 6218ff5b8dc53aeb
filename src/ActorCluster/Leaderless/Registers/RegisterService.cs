using System.Collections.Concurrent;
using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using Akka.Actor;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Registers;

/// <summary>
/// Single keys without a leader: linearizable reads, writes, compare-and-set and deletes that go on without a pause whichever node dies, as
/// long as a majority of the members runs. They are no part of the log's keys. Safe for use by many threads at once.
/// </summary>
/// <param name="limits">The limits of requests.</param>
/// <param name="growthProblem">Returns why the node has no room for more; null if it has.</param>
internal sealed class RegisterService(RequestSettings limits, Func<string?> growthProblem)
{
    private readonly ConcurrentDictionary<long, Waiting> _waiting = new();
    private readonly ConcurrentQueue<TaskCompletionSource<bool>> _moves = new();
    private IActorRef _actor = ActorRefs.Nobody;
    private long _ids;
    private long _bytes;
    private volatile bool _isClosed;

    public WriteFence? Fence { get; init; }

    public TimeSpan Timeout => limits.Timeout;

    public Task<RegisterAnswer> GetAsync(string key, CancellationToken cancellationToken = default) =>
        AskAsync(key, RegisterOperationKind.Get, default, null, cancellationToken);

    public Task<RegisterAnswer> SetAsync(
        string key, ReadOnlyMemory<byte> value, long? expectedVersion = null, CancellationToken cancellationToken = default) =>
        AskAsync(key, RegisterOperationKind.Set, value, expectedVersion, cancellationToken);

    public Task<RegisterAnswer> DeleteAsync(string key, long? expectedVersion = null, CancellationToken cancellationToken = default) =>
        AskAsync(key, RegisterOperationKind.Delete, default, expectedVersion, cancellationToken);

    internal IActorRef Actor => _actor;

    /// <summary>The era in which a majority has all registers; null while that is not known. Written by the actor.</summary>
    internal Era? MovedTo { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    internal void Connect(IActorRef actor) => _actor = actor;

    /// <summary>
    /// Whether a majority of the voters has all registers. Without this wait, n1 could grow to n1, n2 and n3 before it has copied any.
    /// The majority n2 and n3 would then conclude that there are no registers, and allow the removal of n1.
    /// </summary>
    internal bool MayAddVoter(Configuration members)
    {
        if (members.Voters.Count == 1 || (MovedTo is { } era && era.HasSameVoters(Era.Of(era.Index, members))))
        {
            return true;
        }

        // The actor ignored the last change if this node was not serving yet.
        _actor.Tell(new RegisterNews.MembersChanged(), ActorRefs.NoSender);
        return false;
    }

    /// <summary>
    /// Whether no register depends on voters that were members before the last change. Waits for that as long as a request may take.
    /// </summary>
    internal Task<bool> MoveAsync()
    {
        while (_moves.TryPeek(out var first) && first.Task.IsCompleted)
        {
            _moves.TryDequeue(out _);
        }

        var moved = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _moves.Enqueue(moved);
        _actor.Tell(new RegisterNews.Move(moved), ActorRefs.NoSender);
        if (_isClosed)
        {
            Close();
        }

        return moved.Task;
    }

    internal void Take(RegisterResult result)
    {
        if (_waiting.TryRemove(result.Id, out var waiting))
        {
            Complete(waiting, AnswerOf(waiting.Operation, result));
        }
    }

    /// <summary>The node stops.</summary>
    internal void Close()
    {
        _isClosed = true;
        while (_moves.TryDequeue(out var moved))
        {
            // The change that waits for it is told that the node stops.
            moved.TrySetResult(true);
        }

        foreach (var id in _waiting.Keys)
        {
            if (_waiting.TryRemove(id, out var waiting))
            {
                Complete(waiting, RegisterAnswer.Of(Failures.Stopping().Failure));
            }
        }
    }

    private Task<RegisterAnswer> AskAsync(
        string key, RegisterOperationKind kind, ReadOnlyMemory<byte> value, long? expected, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (cancellationToken.IsCancellationRequested)
        {
            return Task.FromCanceled<RegisterAnswer>(cancellationToken);
        }

        return kind is RegisterOperationKind.Set or RegisterOperationKind.Delete ? WriteAsync() : SendAsync();

        Task<RegisterAnswer> SendAsync() => SubmitAsync(key, kind, value, expected, cancellationToken);

        async Task<RegisterAnswer> WriteAsync()
        {
            using var pass = Fence?.Enter();
            return pass?.Refusal is { } refusal
                ? RegisterAnswer.Of(Failures.Of(Failure.Types.Code.Unavailable, refusal).Failure)
                : await SendAsync();
        }
    }

    private Task<RegisterAnswer> SubmitAsync(
        string key, RegisterOperationKind kind, ReadOnlyMemory<byte> value, long? expected, CancellationToken cancellationToken)
    {
        if (Refusal(key, kind, value.Length, expected) is { } refusal)
        {
            return Task.FromResult(RegisterAnswer.Of(refusal));
        }

        var operation = new RegisterOperation(Interlocked.Increment(ref _ids), key, kind, value.ToArray(), expected);
        var waiting = new Waiting(operation);
        _waiting[operation.Id] = waiting;
        _actor.Tell(new RegisterNews.Requested(operation), ActorRefs.NoSender);
        if (_isClosed)
        {
            Close();
        }

        return waiting.Answer.Task.WaitAsync(cancellationToken);
    }

    private Failure? Refusal(string key, RegisterOperationKind kind, int length, long? expected)
    {
        if (_isClosed)
        {
            return Failures.Stopped().Failure;
        }

        if (kind == RegisterOperationKind.Set && growthProblem() is { } full)
        {
            return Failures.Of(Failure.Types.Code.NoSpace, full).Failure;
        }

        if (Names.Check("register", key) is { } rejection)
        {
            return Failures.Of(rejection);
        }

        if (expected < 0)
        {
            return Failures.Invalid($"version {expected}: versions are 1 or more, and 0 is for a register that must not exist").Failure;
        }

        if (length > limits.MaxBytes)
        {
            return Failures.TooLarge(length, limits.MaxBytes).Failure;
        }

        if (_waiting.Count < limits.MaxWaiting)
        {
            if (Interlocked.Add(ref _bytes, length) <= Math.Max(limits.MaxWaitingBytes, length))
            {
                return null;
            }

            Interlocked.Add(ref _bytes, -length);
        }

        return Failures.TooMany(limits.MaxWaiting, limits.MaxWaitingBytes).Failure;
    }

    private void Complete(Waiting waiting, RegisterAnswer answer)
    {
        Interlocked.Add(ref _bytes, -waiting.Operation.Data.Length);
        waiting.Answer.TrySetResult(answer);
    }

    private RegisterAnswer AnswerOf(RegisterOperation operation, RegisterResult result)
    {
        switch (result.Outcome)
        {
            case RegisterOutcome.Unavailable:
                return RegisterAnswer.Of(Failures.NoMajority(limits.Timeout).Failure);
            case RegisterOutcome.Unknown:
                return RegisterAnswer.Of(Failures.TimedOut(limits.Timeout).Failure);
        }

        var proof = new RegisterProof(result.Ballot.ToString(), result.Accepted, result.Voters);
        var isWritten = result.Outcome == RegisterOutcome.Done && operation.Kind != RegisterOperationKind.Get;
        var version = result.State.Exists || isWritten ? result.State.Version : 0;
        return new RegisterAnswer(isWritten, version, result.State.Data, proof, null);
    }

    private sealed record Waiting(RegisterOperation Operation)
    {
        public TaskCompletionSource<RegisterAnswer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>What a register answers.</summary>
/// <param name="Written">Whether the operation has changed the register.</param>
/// <param name="Version">
/// The version that the register has after it, or that its deletion made; 0 if there is no register. No version comes twice.
/// </param>
/// <param name="Value">What the register holds after it; null for nothing.</param>
/// <param name="Proof">What the answer rests on; null where there is a failure.</param>
/// <param name="Failure">Why there is no answer. Only with <c>OutcomeUnknown</c> something may have been written.</param>
internal sealed record RegisterAnswer(bool Written, long Version, ReadOnlyMemory<byte>? Value, RegisterProof? Proof, Failure? Failure)
{
    internal static RegisterAnswer Of(Failure failure) => new(false, 0, null, null, failure);
}

/// <summary>What an answer of a register rests on.</summary>
/// <param name="Ballot">The proposal that made or confirmed what the register holds: its round, and the node that proposed it.</param>
/// <param name="Accepted">So many members had it on their disks when the answer was given; more may have followed.</param>
/// <param name="Voters">So many members count.</param>
internal sealed record RegisterProof(string Ballot, int Accepted, int Voters);
