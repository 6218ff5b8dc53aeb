using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication.Peers;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// The leader. Commands that arrive while a batch is under way form the next batch: one journal append, one message to each follower.
/// </summary>
internal sealed class LeaderActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules)
{
    private readonly WaitingCommands _waiting = new(parts.Scheduler);
    private readonly Dictionary<NodeId, IActorRef> _snapshotReaders = [];
    private readonly Term _term = rules.Role!.Term;
    private readonly BatchPace _pace = new(parts.Scheduler, parts.Settings.Raft.Tick);
    private int _readers;

    /// <summary>Commands wait during a leadership transfer. They go to the new leader, or into this log if the transfer fails.</summary>
    protected override bool MaySubmitCommands =>
        Rules.Role is Leader { Disk.IsFlushed: true, TransferringTo: null } && !Rules.Backlog.IsFull
        && (Parts.Requests.Commands.HasAny() || (_waiting.HasBatch && _pace.MayAppend(Rules.Role.Committed)));

    protected override void Handle(object message)
    {
        switch (message)
        {
            case Core.Raft.Envelope { Message: SnapshotChunk { Data.IsEmpty: true } } envelope:
                ReaderFor(envelope.To).Tell(envelope, Self);
                break;
            case Core.Raft.Envelope envelope:
                Rules.Send(envelope);
                break;
            case SnapshotReader.Unusable unusable when unusable.Id.Last.Index == Parts.View.Member.Snapshot:
                Parts.View.Warn(
                    "the newest snapshot cannot be sent to a member that needs it: the log says why",
                    Parts.Scheduler.HighResMonotonicClock);
                Parts.StateMachine.Tell(unusable);
                break;
            case Input.PeerLost lost:
                Rules.Outbox.Lost(lost.Peer);
                base.Handle(message);
                break;
            default:
                base.Handle(message);
                break;
        }

        // Now, and not when the next command comes: the pace measures the time until the commit.
        if (Rules.Role is { } role)
        {
            _waiting.Pace.Committed(role.Committed);
        }
    }

    /// <summary>Commands that were not appended are in no log, so their origins can safely send them again.</summary>
    protected override void PostStop()
    {
        Refuse(_waiting.All, isOverLimit: false);
        _waiting.Remove([.. _waiting.All]);
        base.PostStop();
    }

    protected override void Take(NodeId from, ForwardedCommands forwarded)
    {
        if (forwarded.Term == _term && Rules.Role is Leader)
        {
            Enqueue([.. forwarded.Commands.Select(command => new WaitingCommand(from, command, forwarded.IsBulk))]);
        }
        else
        {
            base.Take(from, forwarded);
        }
    }

    protected override void SubmitCommands()
    {
        TakeOwn();
        if (_pace.MayAppend(Rules.Role!.Committed))
        {
            Append();
        }
    }

    private void TakeOwn()
    {
        var taken = new List<WaitingCommand>();
        while (Parts.Requests.Commands.TryTake(out var pending))
        {
            if (pending.TryHandTo(_term))
            {
                taken.Add(new(Parts.Settings.Name, new(pending.Number, pending.Bytes), pending.IsBulk));
            }
        }

        Enqueue(taken);
    }

    /// <summary>Queues commands. Queued ones count towards the limit of uncommitted bytes; commands beyond it are refused.</summary>
    private void Enqueue(IReadOnlyList<WaitingCommand> commands)
    {
        var leader = (Leader)Rules.Role!;
        var refused = new List<WaitingCommand>();
        foreach (var next in commands)
        {
            if (leader.HasRoomFor(_waiting.Bytes, next.Size))
            {
                _waiting.Add(next);
            }
            else
            {
                refused.Add(next);
            }
        }

        if (refused.Count > 0)
        {
            Refuse(refused, isOverLimit: true);
        }
    }

    /// <summary>
    /// Appends one batch. Commands that the rules do not take stay queued: there was room when they arrived, but other entries may
    /// have used it.
    /// </summary>
    private void Append()
    {
        var batch = _waiting.NextBatch(Parts.Settings.Raft.MaxBatchBytes);
        var commands = new List<ReadOnlyMemory<byte>>(batch.Count);
        var now = Rules.Clock.AgreedUnixMs ?? (Rules.Role!.Log.Configuration.Voters.Count == 1 ? Rules.Clock.MachineUnixMs : null);
        foreach (var (_, command, _) in batch)
        {
            var at = CommandBytes.TimeOf(command.Bytes.Span, out _);
            var isWrong = at != 0 && at - now is > Core.Machine.AgreedTime.ToleranceMs or < -Core.Machine.AgreedTime.ToleranceMs;
            commands.Add(isWrong ? CommandBytes.WithTime(command.Bytes.Span, now!.Value) : command.Bytes);
        }

        var taken = commands.Count == 0 ? 0 : Rules.Propose(commands);
        batch.RemoveRange(taken, batch.Count - taken);
        _waiting.Remove(batch);
        if (taken == 0 || Rules.Role is not { } role)
        {
            return;
        }

        var bulkBytes = batch.Sum(command => command.IsBulk ? command.Size : 0L);
        _waiting.Pace.Appended(role.Log.Last.Index, bulkBytes);
        if (bulkBytes == 0)
        {
            _pace.Appended(role.Log.Last.Index);
        }
    }

    private void Refuse(IReadOnlyList<WaitingCommand> commands, bool isOverLimit)
    {
        foreach (var byOrigin in commands.GroupBy(one => one.Origin, one => one.Command.Number))
        {
            var refused = new RefusedCommands(_term, [.. byOrigin], isOverLimit);
            if (byOrigin.Key == Parts.Settings.Name)
            {
                Parts.Requests.Refused(refused);
            }
            else
            {
                Rules.Outbox.Refuse(byOrigin.Key, refused);
            }
        }
    }

    private IActorRef ReaderFor(NodeId peer)
    {
        if (!_snapshotReaders.TryGetValue(peer, out var reader))
        {
            foreach (var removed in _snapshotReaders.Keys.Where(known => Parts.View.Member.Configuration.Find(known) is null).ToList())
            {
                _snapshotReaders.Remove(removed, out var idle);
                Context.Stop(idle);
            }

            _snapshotReaders[peer] = reader = Context.ActorOf(SnapshotReader.Props(Parts.Folder), $"snapshots-{++_readers}-to-{peer}");
        }

        return reader;
    }
}
