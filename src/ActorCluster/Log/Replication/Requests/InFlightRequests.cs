using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Roles;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication.Requests;

/// <summary>
/// Holds every request of this node's clients from its arrival to its answer, and is the only owner of that state. Thread-safe.
/// <para>
/// A command waits until the role hands it to a leader, at this node or another. The command carries its request name into the log, so this
/// node's own state machine answers it, whichever node was leader. A leader appends a command only in the term in which it was handed over.
/// So once an entry of a later term is applied, a command that is not applied yet can no longer be committed, and waits for the next
/// leader.
/// </para>
/// </summary>
internal sealed class InFlightRequests
{
    private readonly ulong _origin;
    private readonly RequestSettings _limits;
    private readonly long _maxUncommittedBytes;
    private readonly NodeView _view;
    private readonly IScheduler _scheduler;
    private readonly RequestIds _numbers;
    private readonly RequestTimeouts _timeouts;
    private readonly Action<IActorRef> _wake;
    private readonly ConcurrentDictionary<long, PendingCommand> _commands = new();
    private readonly ConcurrentQueue<ChangeRequest> _changes = new();
    private readonly BulkSubjects _bulk = new();
    private IActorRef? _role;
    private IActorRef? _stateMachine;
    private int _takenBack;
    private long _bytes;
    private int _count;
    private volatile Answer? _closed;

    /// <param name="settings">The node's settings.</param>
    /// <param name="view">The member's published status.</param>
    /// <param name="scheduler">Provides the time.</param>
    /// <param name="wake">Sends the role <see cref="RoleMessage.RequestsWait"/>; if null, the message is sent at once.</param>
    public InFlightRequests(NodeSettings settings, NodeView view, IScheduler scheduler, Action<IActorRef>? wake = null)
    {
        _wake = wake ?? TellAtOnce;
        MaxAnswerBytes = settings.Memory.AnswerBytes;
        _origin = StableId.Of([settings.Name.Name]);
        (_limits, _maxUncommittedBytes, _view, _scheduler) = (settings.Requests, settings.Raft.MaxUncommittedBytes, view, scheduler);
        _numbers = new RequestIds(scheduler.Now.ToUnixTimeMilliseconds());
        _timeouts = new RequestTimeouts(this, settings, view, scheduler);
        Throttle = new WriteThrottle(this, settings, view, scheduler);
        Commands = new Inbox<PendingCommand>(WakeRole);
        Reads = new Inbox<ReadRequest>(WakeRole);
    }

    /// <summary>Commands that wait to be handed to a leader.</summary>
    public Inbox<PendingCommand> Commands { get; }

    /// <summary>Holds new data back from <see cref="Commands"/> while the log has no room.</summary>
    public WriteThrottle Throttle { get; }

    /// <summary>Null in the default space.</summary>
    public SpaceRate? Rate { get; init; }

    public PayloadSlabs Slabs { get; } = new();

    /// <summary>Reads that need a leader's confirmation.</summary>
    public Inbox<ReadRequest> Reads { get; }

    /// <summary>The memory that the answer to one request may take.</summary>
    public long MaxAnswerBytes { get; }

    /// <summary>How many commands were queued again because their leader did not get them into the log.</summary>
    public int ResentCommands => Volatile.Read(ref _takenBack);

    /// <summary>How many commands are not answered yet.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The role's actor; null until <see cref="Connect"/>.</summary>
    public IActorRef? Role => Volatile.Read(ref _role);

    /// <summary>Sends requests to these actors from now on, including the requests that already wait.</summary>
    public void Connect(IActorRef role, IActorRef stateMachine)
    {
        Volatile.Write(ref _stateMachine, stateMachine);
        Volatile.Write(ref _role, role);
        WakeRole();
    }

    /// <summary>Wakes the role after the work that the thread pool has queued: requests that arrive meanwhile join the batch.</summary>
    public static void WakeAfterQueuedWork(IActorRef role)
    {
        if (ActorChain.IsOpen && ThreadPool.PendingWorkItemCount == 0)
        {
            TellAtOnce(role);
        }
        else
        {
            UrgentWork.OfProcess.Queue(static woken => ActorChain.Run(woken, TellAtOnce), role, preferLocal: false);
        }
    }

    /// <summary>Wakes the role for requests.</summary>
    public void WakeRole()
    {
        if (Volatile.Read(ref _role) is { } role)
        {
            _wake(role);
        }
    }

    /// <summary>Accepts a client's command. Refuses it at once if it is too large or too many commands wait.</summary>
    /// <param name="command">The encoded command.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the command.</param>
    /// <param name="isStrict">Whether this node knows all of the command. A member that does not will then stop at the entry.</param>
    /// <param name="admitted">Null if the command bypasses admission.</param>
    public Task<Answer> ExecuteAsync(
        ReadOnlyMemory<byte> command, CancellationToken cancellationToken, bool isStrict = false, IAdmittedCommand? admitted = null)
    {
        var isThrottled = admitted is { IsThrottled: true };
        if (Refusal(command.Length, isThrottled) is { } refusal)
        {
            return Task.FromResult(refusal);
        }

        var number = _numbers.Take(1);
        var bytes = CommandBytes.Named(command, new RequestName(_origin, number), isStrict, Slabs);
        var pending = new PendingCommand(number, bytes, command.Length)
        {
            IsThrottled = isThrottled,

            // The decoded form of a large command may hold further copies of it.
            Admitted = command.Length <= PayloadSlabs.SmallBytes ? admitted : null,
            BulkSubjects = admitted is null ? null : _bulk.Enter(admitted, command.Length),
        };
        _commands[number] = pending;
        pending.CancelWith(cancellationToken, ended => Forget(ended.Number));
        if (!isThrottled || _closed is not null || Throttle.Enter(pending))
        {
            Submit(pending, _scheduler.HighResMonotonicClock);
        }

        return pending.Task;
    }

    /// <summary>Starts a command's timeout, and offers it to the role.</summary>
    public void Submit(PendingCommand pending, TimeSpan now)
    {
        pending.SubmittedAt = now;
        if (_closed is not null || !_timeouts.TryWatch(pending))
        {
            Complete(pending, _closed ?? Failures.Stopped());
        }
        else
        {
            Commands.Add(pending);
        }
    }

    /// <summary>Accepts a client's read. If the read needs no leader, it goes straight to this node's state machine.</summary>
    public Task<ReadAnswer> ReadAsync(ReadRequest read, CancellationToken cancellationToken)
    {
        read.EnqueuedAt = _scheduler.HighResMonotonicClock;
        read.CancelWith(cancellationToken);
        var localAnswer = LocalAnswer(read);
        if (_closed is { } reason || !_timeouts.TryWatch(read, asksLeader: localAnswer is null))
        {
            read.Fail((_closed ?? Failures.Stopped()).Failure.Message);
        }
        else if (localAnswer is not null && Volatile.Read(ref _stateMachine) is { } stateMachine)
        {
            stateMachine.Tell(localAnswer, ActorRefs.NoSender);
        }
        else
        {
            Reads.Add(read);
        }

        return read.Task;
    }

    /// <summary>Tracks a membership change, so that it is answered if the node stops while it is in progress.</summary>
    public void Watch(ChangeRequest change)
    {
        while (_changes.TryPeek(out var first) && first.Task.IsCompleted)
        {
            _changes.TryDequeue(out _);
        }

        _changes.Enqueue(change);
        if (_closed is { } reason)
        {
            change.Stop(reason.Failure.Message);
        }
    }

    /// <summary>The message that lets the state machine answer a read without a leader; null if a leader must be asked.</summary>
    public MachineMessage.AnswerReads? LocalAnswer(ReadRequest read) => read.Level.Consistency switch
    {
        Consistency.Local => new MachineMessage.AnswerReads(LogIndex.Zero, [read]),
        Consistency.Bounded when _view.Staleness is { Latest: { } latest } ages && ages.AgeOf(latest.Index, null) <= read.Level.MaxAge =>
            new MachineMessage.AnswerReads(latest.Index, [read], Known: latest),
        _ => null,
    };

    /// <summary>Whether a client of this node waits for the command with this name.</summary>
    public bool Awaits(RequestName name) => name.Origin == _origin && _commands.ContainsKey(name.Number);

    /// <summary>An entry's command as this node's admission has decoded it; null if the entry must be decoded.</summary>
    public Core.Machine.Command? FindDecoded(ReadOnlySpan<byte> entry)
    {
        var name = CommandBytes.NameOf(entry);
        return name.Origin == _origin && _commands.TryGetValue(name.Number, out var pending) ? pending.Admitted?.Reuse(entry, name) : null;
    }

    /// <summary>Removes and returns the command that the state machine has applied; null if no client of this node waits for it.</summary>
    public PendingCommand? Applied(RequestName name)
    {
        if (name.Origin != _origin)
        {
            return null;
        }

        var pending = Forget(name.Number, isApplied: true);
        if (pending is null)
        {
            Throttle.LeaveAbandoned(name.Number);
        }

        return pending;
    }

    /// <summary>Counts a committed entry towards the space's rate limit, if another node has admitted it.</summary>
    public void CountForeign(RequestName name, ReadOnlyMemory<byte> entry)
    {
        if (Rate is { } rate && name.Origin != _origin && rate.Limit().IsSet && rate.Counts(entry))
        {
            Throttle.CountForeign(entry.Length);
        }
    }

    /// <summary>
    /// Called before the first entry of a term is applied. Queues again the commands that earlier leaders were handed and that are not
    /// applied yet: they can no longer be committed.
    /// </summary>
    public void TakeBackBefore(Term term) => TakeBack(_commands.Values.OrderBy(pending => pending.Number), term);

    /// <summary>Handles commands that a leader was handed and did not append.</summary>
    public void Refused(RefusedCommands refused)
    {
        var commands = refused.Numbers.Select(number => _commands.GetValueOrDefault(number)).OfType<PendingCommand>();
        if (!refused.IsOverLimit)
        {
            TakeBack(commands, refused.Term.Next);
            return;
        }

        // A late refusal must not fail a command that has since been handed to a later leader.
        foreach (var pending in commands.Where(pending => pending.TryWithdrawFrom(refused.Term)))
        {
            Complete(pending, Failures.TooManyUncommitted(_maxUncommittedBytes));
        }
    }

    /// <summary>
    /// Fails the commands that were handed to leaders: a snapshot has replaced the state, and does not record their outcome.
    /// </summary>
    public void FailAfterSnapshot()
    {
        foreach (var pending in _commands.Values)
        {
            if (!pending.IsWaiting)
            {
                Complete(pending, Failures.SupersededBySnapshot());
            }
        }
    }

    public long BytesInFlight() => Volatile.Read(ref _bytes);

    public void Complete(PendingCommand pending, Answer answer)
    {
        if (pending.TryComplete(answer))
        {
            Forget(pending.Number);
        }
    }

    /// <summary>
    /// Called when this node's removal is committed. Answers clients that requested the removal at this node, because the leader's reply
    /// may come too late.
    /// </summary>
    public void Removed(NodeId self, Configuration last)
    {
        foreach (var change in _changes.Where(each => (each.Change as ConfigurationChange.Remove)?.Name == self))
        {
            change.Complete(new MembershipAnswer(ChangeOutcome.Done, null, "", new(Others(last.Voters), null, Others(last.Learners))));
        }

        Close(Failures.Removed(self));

        IEnumerable<MemberInfo> Others(IEnumerable<NodeId> names) => names.Where(name => name != self).Select(name => last.Find(name)!);
    }

    /// <summary>Fails all pending and future requests, because the node has stopped or must not serve any more.</summary>
    /// <param name="late">The answer to future requests. If an earlier call has set one, that one stays.</param>
    public void Close(Answer late)
    {
        _closed ??= late;
        foreach (var pending in _commands.Values)
        {
            var wasQueued = pending.Place is not null && pending.TryWithdraw();
            Complete(pending, wasQueued ? _closed : Failures.Stopping());
        }

        _timeouts.FailReads(_closed.Failure.Message);
        while (_changes.TryDequeue(out var change))
        {
            change.Stop(_closed.Failure.Message);
        }
    }

    private Answer? Refusal(int length, bool isThrottled)
    {
        if (_closed is { } closed)
        {
            return closed;
        }

        if (length > _limits.MaxBytes)
        {
            return Failures.TooLarge(length, _limits.MaxBytes);
        }

        var (count, bytes) = (Interlocked.Increment(ref _count), Interlocked.Add(ref _bytes, length));
        if (!isThrottled)
        {
            // A backlog of new data must not lock out renewals, acknowledgements and operators.
            count -= Throttle.QueuedCount;
            bytes -= Throttle.QueuedBytes;
        }

        if (count <= _limits.MaxWaiting && bytes <= Math.Max(_limits.MaxWaitingBytes, length))
        {
            return null;
        }

        Leave(length);
        Throttle.NoteRefusal(isBulk: length > PayloadSlabs.SmallBytes);
        return Failures.TooMany(_limits.MaxWaiting, _limits.MaxWaitingBytes);
    }

    private void TakeBack(IEnumerable<PendingCommand> candidates, Term before)
    {
        foreach (var pending in candidates)
        {
            if (pending.TryTakeBack(before))
            {
                Interlocked.Increment(ref _takenBack);
                Commands.Add(pending);
            }
        }
    }

    private PendingCommand? Forget(long number, bool isApplied = false)
    {
        if (_commands.TryRemove(number, out var pending))
        {
            Leave(pending.Size);
            if (pending.BulkSubjects is { } subjects)
            {
                _bulk.Leave(subjects);
            }

            if (pending.IsThrottled)
            {
                Throttle.Leave(pending, isApplied);
            }
        }

        return pending;
    }

    private void Leave(int bytes)
    {
        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _bytes, -bytes);
    }

    private static void TellAtOnce(IActorRef role) => role.Tell(RoleMessage.RequestsWait.Instance, ActorRefs.NoSender);
}
