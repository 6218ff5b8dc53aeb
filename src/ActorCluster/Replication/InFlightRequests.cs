using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>
/// Every request of this node's clients from its arrival to its answer; nothing else keeps any of it. Safe for use by many threads at once.
/// <para>
/// A command waits until the role hands it to a leader, here or at another node. It bears its name into the log, so that this node's own
/// state machine answers it, whichever node led. A leader appends it in the term that it was handed over in, or never: once an entry of a
/// later term is applied, a command that was not met is in no log, and waits for the next leader.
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
    private IActorRef? _role;
    private IActorRef? _stateMachine;
    private int _takenBack;
    private long _bytes;
    private int _count;
    private volatile Answer? _closed;

    /// <param name="settings">The node's.</param>
    /// <param name="view">Where the member shows itself.</param>
    /// <param name="scheduler">Says the time.</param>
    /// <param name="wake">Sends the role <see cref="RoleMessage.RequestsWait"/>; null: at once.</param>
    public InFlightRequests(NodeSettings settings, NodeView view, IScheduler scheduler, Action<IActorRef>? wake = null)
    {
        _wake = wake ?? TellAtOnce;
        MaxAnswerBytes = settings.Memory.AnswerBytes;
        _origin = StableId.Of([settings.Name.Name]);
        (_limits, _maxUncommittedBytes, _view, _scheduler) = (settings.Requests, settings.Raft.MaxUncommittedBytes, view, scheduler);
        _numbers = new RequestIds(scheduler.Now.ToUnixTimeMilliseconds());
        _timeouts = new RequestTimeouts(this, settings, view, scheduler);
        Commands = new Inbox<PendingCommand>(WakeRole);
        Reads = new Inbox<ReadRequest>(WakeRole);
    }

    /// <summary>Commands that no leader has.</summary>
    public Inbox<PendingCommand> Commands { get; }

    /// <summary>Reads that need a leader's word.</summary>
    public Inbox<ReadRequest> Reads { get; }

    /// <summary>The memory that the answer to one request may take.</summary>
    public long MaxAnswerBytes { get; }

    /// <summary>How many commands have waited for another leader, because theirs did not get them into the log.</summary>
    public int TakenBack => Volatile.Read(ref _takenBack);

    /// <summary>How many commands are not answered yet.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>From now on requests go to these actors; what came before has waited for them.</summary>
    public void Connect(IActorRef role, IActorRef stateMachine)
    {
        Volatile.Write(ref _stateMachine, stateMachine);
        Volatile.Write(ref _role, role);
        WakeRole();
    }

    /// <summary>Wakes the role after the work that the thread pool has queued: requests that arrive meanwhile join the batch.</summary>
    public static void WakeAfterQueuedWork(IActorRef role) => ThreadPool.UnsafeQueueUserWorkItem(TellAtOnce, role, preferLocal: false);

    /// <summary>Gives the role a turn for requests.</summary>
    public void WakeRole()
    {
        if (Volatile.Read(ref _role) is { } role)
        {
            _wake(role);
        }
    }

    /// <summary>Takes a client's command; answers at once where it is too large, or too many wait.</summary>
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        if (Refusal(command.Length) is { } refusal)
        {
            return Task.FromResult(refusal);
        }

        var number = _numbers.Take(1);
        var bytes = CommandBytes.Named(command, new RequestName(_origin, number));
        var pending = new PendingCommand(number, bytes, command.Length, _scheduler.HighResMonotonicClock);
        _commands[number] = pending;
        pending.CancelWith(cancellationToken, Forget);
        if (_closed is { } reason || !_timeouts.TryWatch(pending))
        {
            Complete(pending, _closed ?? Failures.Stopped());
        }
        else
        {
            Commands.Add(pending);
        }

        return pending.Task;
    }

    /// <summary>Takes a client's read. Where this node's own word is enough, its state machine answers.</summary>
    public Task<ReadAnswer> ReadAsync(ReadRequest read, CancellationToken cancellationToken)
    {
        read.EnqueuedAt = _scheduler.HighResMonotonicClock;
        read.CancelWith(cancellationToken);
        var ownWord = OwnWord(read);
        if (_closed is { } reason || !_timeouts.TryWatch(read, asksLeader: ownWord is null))
        {
            read.Fail((_closed ?? Failures.Stopped()).Failure.Message);
        }
        else if (ownWord is not null && Volatile.Read(ref _stateMachine) is { } stateMachine)
        {
            stateMachine.Tell(ownWord, ActorRefs.NoSender);
        }
        else
        {
            Reads.Add(read);
        }

        return read.Task;
    }

    /// <summary>Ends a change of the members, should it be under way when the node stops.</summary>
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

    /// <summary>What the state machine is told where no leader need be asked; null where one must.</summary>
    public MachineMessage.AnswerReads? OwnWord(ReadRequest read) => read.Level.Consistency switch
    {
        Consistency.Local => new MachineMessage.AnswerReads(LogIndex.Zero, [read]),
        Consistency.Bounded when _view.Staleness is { Latest: { } latest } ages && ages.AgeOf(latest.Index, null) <= read.Level.MaxAge =>
            new MachineMessage.AnswerReads(latest.Index, [read], Known: latest),
        _ => null,
    };

    /// <summary>Whether a client of this node waits for the command of this name.</summary>
    public bool Awaits(RequestName name) => name.Origin == _origin && _commands.ContainsKey(name.Number);

    /// <summary>The state machine has applied a command of this name: the client that waits for it, where one does.</summary>
    public PendingCommand? Applied(RequestName name)
    {
        if (name.Origin != _origin || !_commands.TryRemove(name.Number, out var pending))
        {
            return null;
        }

        Leave(pending.Size);
        return pending;
    }

    /// <summary>
    /// The state machine applies an entry of this term next: what was handed to earlier leaders and was not met is in no log.
    /// </summary>
    public void TakeBackBefore(Term term) => TakeBack(_commands.Values.OrderBy(pending => pending.Number), term);

    /// <summary>The leader that these were handed to has not appended them.</summary>
    public void Refused(RefusedCommands refused)
    {
        var commands = refused.Numbers.Select(number => _commands.GetValueOrDefault(number)).OfType<PendingCommand>();
        if (!refused.IsOverLimit)
        {
            TakeBack(commands, refused.Term.Next);
            return;
        }

        // A late refusal says nothing of a command that a later leader has by now.
        foreach (var pending in commands.Where(pending => pending.TryWithdrawFrom(refused.Term)))
        {
            Complete(pending, Failures.TooManyUncommitted(_maxUncommittedBytes));
        }
    }

    /// <summary>A snapshot has taken the place of the state. It does not say what became of the commands that leaders had.</summary>
    public void Overtaken()
    {
        foreach (var pending in _commands.Values)
        {
            if (!pending.IsWaiting)
            {
                Complete(pending, Failures.Overtaken());
            }
        }
    }

    public void Complete(PendingCommand pending, Answer answer)
    {
        if (pending.TryComplete(answer))
        {
            Forget(pending);
        }
    }

    /// <summary>This node's removal is committed. The leader's reply to a client that asked for it here may come too late.</summary>
    public void Removed(NodeId self, Configuration last)
    {
        foreach (var change in _changes.Where(each => (each.Change as ConfigurationChange.Remove)?.Name == self))
        {
            change.Complete(new MembershipAnswer(ChangeOutcome.Done, null, "", new(Others(last.Voters), null, Others(last.Learners))));
        }

        Close(Failures.Removed(self));

        IEnumerable<MemberInfo> Others(IEnumerable<NodeId> names) => names.Where(name => name != self).Select(name => last.Find(name)!);
    }

    /// <summary>The node has stopped, or must not serve any more: nothing is answered from now on.</summary>
    /// <param name="late">What clients that come now are told; where that was said before, it holds.</param>
    public void Close(Answer late)
    {
        _closed ??= late;
        foreach (var pending in _commands.Values)
        {
            Complete(pending, Failures.Stopping());
        }

        _timeouts.FailReads(_closed.Failure.Message);
        while (_changes.TryDequeue(out var change))
        {
            change.Stop(_closed.Failure.Message);
        }
    }

    private Answer? Refusal(int length)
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
        if (count <= _limits.MaxWaiting && bytes <= Math.Max(_limits.MaxWaitingBytes, length))
        {
            return null;
        }

        Leave(length);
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

    private void Forget(PendingCommand pending)
    {
        if (_commands.TryRemove(pending.Number, out _))
        {
            Leave(pending.Size);
        }
    }

    private void Leave(int bytes)
    {
        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _bytes, -bytes);
    }

    private static void TellAtOnce(IActorRef role) => role.Tell(RoleMessage.RequestsWait.Instance, ActorRefs.NoSender);
}
