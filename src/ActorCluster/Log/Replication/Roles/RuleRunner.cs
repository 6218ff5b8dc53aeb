using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Replication.Membership;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using Akka.Actor;
using Envelope = ActorCluster.Core.Raft.Envelope;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// Runs steps of the rules and performs their output in this order: write, send, apply, answer. Each role's actor passes it to the next
/// one, and only the current one uses it.
/// </summary>
/// <param name="parts">The actors and the state that it works with.</param>
internal sealed class RuleRunner(RoleParts parts)
{
    public const int MaxEntriesApplied = 1024;

    private readonly Queue<Input> _inputs = new();
    private readonly SnapshotLedger _ledger = new();
    private readonly NodeView.RoleWriter _shown = new(parts.View);
    private PersistGate _gate = new(new DiskProgress(EntryId.Zero));
    private IActorRef _journal = ActorRefs.Nobody;
    private LogIndex _handedOn;
    private (EntryId Last, AppliedMark Mark)? _replayed;
    private RoleReport? _reported;

    /// <summary>The writes before the journal was last read. Append IDs count on from them, so a late reply confirms nothing.</summary>
    private long _earlierWrites;

    /// <summary>The role that takes the next input; null while the member is suspended.</summary>
    public Role? Role { get; private set; }

    public Outbox Outbox { get; } = new(parts.Settings.Name, parts.Peers, parts.Scheduler);

    public PieceAssembly Pieces { get; } = new();

    public ClusterClock Clock { get; } = ClusterClock.Of(parts.Scheduler);

    public OtherCluster OtherCluster { get; } = new(parts);

    public TailRequests Tail { get; } = new();

    public ApplyBacklog Backlog { get; } = new(parts.View, parts.Limits.MaxBacklogBytes);

    public ChunkBacklog Chunks { get; } = new(parts.Limits.MaxBacklogBytes);

    public ReadRouter Reads { get; } = new(
        parts.Requests, parts.StateMachine, new RequestIds(parts.Scheduler.Now.ToUnixTimeMilliseconds()));

    /// <summary>Starts the first role, once the journal has been read.</summary>
    public void Begin(RoleMessage.Begin begin)
    {
        var (settings, log) = (parts.Settings, begin.State.Log);
        var newest = begin.Newest ?? begin.State.Newest(_ledger.Intact);
        if (newest is null && log.Base != EntryId.Zero)
        {
            var what = $"The journal begins after entry {log.Base}, "
                + $"and in {parts.Folder.Path} is no whole snapshot that holds what was before.";
            parts.Fault.Report(DataErrorMessages.Damaged(settings, what), null, NodeFailureKind.Damaged);
            return;
        }

        if (!OtherCluster.Begin(begin.IsNew))
        {
            return;
        }

        if (begin.IsNew && log.Base == EntryId.Zero)
        {
            _shown.HasFoundedEmptyLog = true;
        }

        // After a failed write, the state machine may be ahead of the journal. Those entries are committed and will arrive again.
        var begins = begin.Replayed?.Last.Index ?? newest?.Last.Index ?? LogIndex.Zero;
        _replayed ??= begin.Replayed;
        _handedOn = _handedOn > begins ? _handedOn : begins;
        _ledger.Begin(newest);
        _journal = begin.Journal;
        _shown.Staleness = new StalenessTracker(parts.Scheduler, settings.Raft.Tick, settings.Raft.Time);
        var options = settings.Raft.Options with
        {
            Priorities = settings.Priorities,
            ReadsJournal = settings.Raft.MaxHoldBytes > 0,
            MayAddVoter = parts.Limits.MayAddVoter,
        };
        Role = Core.Raft.Raft.Start(settings.Name, begin.State, newest, options, begin.Seed, begin.IsNew);
        _earlierWrites += _gate.Disk.IssuedWrites;
        _gate = new PersistGate(Role.Disk);
        ShowMember(Role, leader: null, Role.Committed, log.Configuration);
    }

    /// <summary>The journal has failed. Drops the messages that waited for it, and takes no step until it has been read again.</summary>
    public void Suspend()
    {
        (Role, _gate) = (null, new PersistGate(_gate.Disk));
        _inputs.Clear();
        Reads.Undecided();
        _reported = null;
        _shown.Member = parts.View.Member with { Role = "recovering", Leader = null, LeaderRules = null };
    }

    /// <summary>Gives the rules an input, and those that follow from it.</summary>
    public void Take(Input input)
    {
        _inputs.Enqueue(input);
        TakeInputs();
    }

    /// <summary>Gives the rules clients' commands: one batch.</summary>
    /// <returns>How many commands were appended, counted from the first.</returns>
    public int Propose(IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        var taken = Step(new Input.Proposed(commands))?.Taken ?? 0;
        TakeInputs();
        return taken;
    }

    /// <summary>Everything up to and with this append is on disk.</summary>
    public void Persisted(long appendId)
    {
        foreach (var last in _gate.Disk.PendingThrough(appendId - _earlierWrites))
        {
            _inputs.Enqueue(new Input.Persisted(last));
        }

        TakeInputs();
        Prune();
    }

    /// <summary>Takes a report of the actor that writes and receives snapshots.</summary>
    public void Take(SnapshotMessage message)
    {
        switch (message)
        {
            case SnapshotMessage.Stored(var then, var skipped):
                if (skipped is not null)
                {
                    _inputs.Enqueue(skipped);
                }

                // If later chunks wait, this reply is outdated, and would make the leader send them again.
                Chunks.Stored();
                Send(Chunks.IsEmpty ? then : []);
                break;
            case SnapshotMessage.Written(var info):
                _ledger.Written(info);
                Prune();
                TellOfSnapshots();
                break;
            case SnapshotMessage.Received(var info, var isWhole) received:
                if (isWhole)
                {
                    _ledger.Received(received.OnDisk);
                }

                _inputs.Enqueue(new Input.SnapshotReceived(info, isWhole) { Stored = received.OnDisk });
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(message), message, "nothing that the files' actor says to a role");
        }

        TakeInputs();
    }

    /// <inheritdoc cref="RoleMessage.ReadAfter"/>
    public void ReadPage(LogIndex after, IActorRef replyTo)
    {
        var request = new ReadPage(after, Role?.Log.Base.Index ?? LogIndex.Zero, replyTo);
        if (Role is null || after > Role.Committed)
        {
            replyTo.Tell(new PageResult(request, null, new IOException($"this member has not reached entry {after} yet")));
        }
        else if (after < request.Base)
        {
            _journal.Tell(request, Outbox.Role);
        }
        else
        {
            var page = new EntryPage(Role.Log.IdAt(after), Role.Log.EntriesAfter(after, EntryPage.FullBytes, Entry.Overhead));
            replyTo.Tell(new PageResult(request, page.Slice(after, Role.Committed)));
        }
    }

    /// <summary>Sends to another member. A message to this member, which is its own vote, becomes the next input.</summary>
    public void Send(Envelope envelope)
    {
        if (envelope.To == parts.Settings.Name)
        {
            _inputs.Enqueue(new Input.Received(envelope.To, envelope.Message));
        }
        else if (envelope.Message is SnapshotChunk { Length: > 0, Data.IsEmpty: true })
        {
            // The leader's actor must first have the chunk read from its file.
            Outbox.Role.Tell(envelope, ActorRefs.NoSender);
        }
        else
        {
            Outbox.Add(Backlog.Throttle(envelope));
        }
    }

    private void TakeInputs()
    {
        while (_inputs.TryDequeue(out var next))
        {
            Step(next);
        }
    }

    private Output? Step(Input input)
    {
        if (Role is null)
        {
            return null;
        }

        var output = Role.Step(input);
        if (_replayed is var (last, mark) && last.Index >= output.Next.Log.Base.Index && !output.Next.Log.Holds(last))
        {
            // For example, the members' disks were restored from copies of different moments.
            var lost = $"a majority has lost entry {last}, which this node had applied. Keep its writes with 'actorcluster snapshot "
                + "salvage', or decide to drop them and follow the majority";
            var refusal = DataDirectory.Refuse(parts.Settings, lost);
            mark.Discard();
            Suspend();
            parts.Fault.Report(refusal, null, NodeFailureKind.Refused);
            return null;
        }

        Role = output.Next;
        parts.View.Staleness!.Show(Role.Freshness);
        if (output.Persist.Count > 0)
        {
            _journal.Tell(new JournalAppend(_earlierWrites + Role.Disk.IssuedWrites, output.Persist), Outbox.Role);
        }

        foreach (var page in output.PageRequests)
        {
            _journal.Tell(new ReadPage(page.After, Role.Log.Base.Index, Outbox.Role, page), Outbox.Role);
        }

        if (output.StoreChunk is { } chunk)
        {
            // The leader sends the next chunk only once this one is written.
            Chunks.HandedOn(chunk);
            parts.SnapshotFiles.Tell(new SnapshotMessage.Store(chunk, output.Send), Outbox.Role);
        }
        else
        {
            Send(output.Send);
        }

        _gate.Hold(output.SendAfterPersist);
        while (_gate.Release() is { } released)
        {
            Send(released);
        }

        Apply(output);
        Reads.Decided(output.Reads);
        TellOfSnapshots();
        Show(output);
        return output;
    }

    private void Send(IReadOnlyList<Envelope> envelopes)
    {
        for (var i = 0; i < envelopes.Count; i++)
        {
            Send(envelopes[i]);
        }
    }

    private void Apply(Output output)
    {
        // After its disk has failed a member may be sent a snapshot that its state machine has already passed.
        if (output.Restore is { } snapshot && snapshot.Last.Index > _handedOn)
        {
            _handedOn = snapshot.Last.Index;
            _shown.RecordInstalledSnapshot();
            parts.StateMachine.Tell(new MachineMessage.Restore(snapshot), ActorRefs.NoSender);
        }

        while (_handedOn < output.Committed)
        {
            var first = _handedOn.Next;
            _handedOn = output.Committed - _handedOn > MaxEntriesApplied ? _handedOn + MaxEntriesApplied : output.Committed;
            var entries = output.Next.Log.Slice(first, _handedOn);
            Backlog.HandedOn(entries);
            parts.StateMachine.Tell(new MachineMessage.Apply(entries), ActorRefs.NoSender);
        }
    }

    private void Prune()
    {
        if (_ledger.Persisted(_gate.Disk.Last) is { } id)
        {
            _shown.Member = parts.View.Member with { Snapshot = _ledger.Newest };
            parts.SnapshotFiles.Tell(new SnapshotMessage.Prune(id), Outbox.Role);
        }
    }

    private void TellOfSnapshots()
    {
        while (Role is not null && _ledger.TryTell(Role.Committed, out var info))
        {
            _inputs.Enqueue(Tail.Fulfil(info));
        }
    }

    private void Show(Output output)
    {
        var (before, log) = (parts.View.Member, output.Next.Log);
        _shown.UpdateCommittedMembers(log, output.Committed);
        if (output.Committed != before.Commit || log.Last.Index != before.Last || output.Leader != before.Leader
            || output.Next.Term != before.Term
            || output.Configuration != before.Configuration || log.Base.Index != before.Base || NameOf(output.Next) != before.Role)
        {
            ShowMember(output.Next, output.Leader, output.Committed, output.Configuration);
            if (output.Committed > before.Commit)
            {
                _shown.CommittedAt = parts.Scheduler.HighResMonotonicClock;
            }
        }

        Report(output);
    }

    private void ShowMember(Role role, NodeId? leader, LogIndex committed, Configuration configuration) =>
        _shown.Member = new(
            NameOf(role), role.Term, leader, role.Log.Last.Index, committed, configuration, role.Log.Base.Index, _ledger.Newest)
        {
            LeaderRules = role as Leader,
            LogBytes = role.Log.Weight,
            Missing = role.Missing,
        };

    /// <summary>Reports changes of leader, term and members to the member's actor. An ordinary write causes none.</summary>
    private void Report(Output output)
    {
        if (output.Changes.Count > 0 || _reported is not { } last || last.Leader != output.Leader || last.Term != output.Next.Term
            || last.Configuration != output.Configuration
            || last.TransferringTo != output.TransferringTo || last.RemovedAt != output.RemovedAt || last.Refused != output.Refused)
        {
            if (output.Leader is not null)
            {
                _shown.RecordLeader(output.Next.Term);
            }

            _reported = new RoleReport(
                output.Leader,
                output.Next.Term,
                output.Configuration,
                output.TransferringTo,
                output.Changes,
                output.RemovedAt,
                output.Refused);
            parts.Supervisor.Tell(_reported, Outbox.Role);
        }
    }

    private static string NameOf(Role role) => role switch
    {
        Follower => "follower",
        Candidate => "candidate",
        Leader => "leader",
        _ => throw new ArgumentOutOfRangeException(nameof(role), role, "a role that has no name"),
    };
}
