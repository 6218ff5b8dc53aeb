using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Snapshots;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>
/// The leader. Commands that arrive while a batch is under way form the next batch: one journal append, one message to each follower.
/// </summary>
internal sealed class LeaderActor(RoleParts parts, RuleRunner rules) : RoleActor(parts, rules)
{
    private readonly Queue<(NodeId Origin, ForwardedCommand Command)> _waiting = new();
    private readonly Dictionary<NodeId, IActorRef> _snapshotReaders = [];
    private readonly Term _term = rules.Role!.Term;
    private readonly BatchPace _pace = new(parts.Scheduler, parts.Settings.Raft.Tick);
    private long _waitingBytes;
    private int _readers;

    /// <summary>Commands wait during a leadership transfer. They go to the new leader, or into this log if the transfer fails.</summary>
    protected override bool MaySubmitCommands =>
        Rules.Role is Leader { Disk.IsFlushed: true, TransferringTo: null } && !Rules.Backlog.IsFull
        && (Parts.Requests.Commands.HasAny() || (_waiting.Count > 0 && _pace.MayAppend(Rules.Role.Committed)));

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
    }

    /// <summary>Commands that were not appended are in no log, so their origins can safely send them again.</summary>
    protected override void PostStop()
    {
        Refuse([.. _waiting], isOverLimit: false);
        _waiting.Clear();
        base.PostStop();
    }

    protected override void Take(NodeId from, ForwardedCommands forwarded)
    {
        if (forwarded.Term == _term && Rules.Role is Leader)
        {
            Enqueue([.. forwarded.Commands.Select(command => (from, command))]);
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
        var taken = new List<(NodeId Origin, ForwardedCommand Command)>();
        while (Parts.Requests.Commands.TryTake(out var pending))
        {
            if (pending.TryHandTo(_term))
            {
                taken.Add((Parts.Settings.Name, new ForwardedCommand(pending.Number, pending.Bytes)));
            }
        }

        Enqueue(taken);
    }

    /// <summary>Queues commands. Queued ones count towards the limit of uncommitted bytes; commands beyond it are refused.</summary>
    private void Enqueue(IReadOnlyList<(NodeId Origin, ForwardedCommand Command)> commands)
    {
        var leader = (Leader)Rules.Role!;
        var refused = new List<(NodeId Origin, ForwardedCommand Command)>();
        foreach (var next in commands)
        {
            var size = next.Command.Bytes.Length;
            if (leader.HasRoomFor(_waitingBytes, size))
            {
                _waitingBytes += size;
                _waiting.Enqueue(next);
            }
            else
            {
                refused.Add(next);
            }
        }

        Refuse(refused, isOverLimit: true);
    }

    /// <summary>
    /// Appends one batch. Commands that the rules do not take stay queued: there was room when they arrived, but other entries may
    /// have used it.
    /// </summary>
    private void Append()
    {
        var commands = new List<ReadOnlyMemory<byte>>(_waiting.Count);
        var now = Rules.Clock.AgreedUnixMs ?? (Rules.Role!.Log.Configuration.Voters.Count == 1 ? Rules.Clock.MachineUnixMs : null);
        long bytes = 0;
        foreach (var (_, command) in _waiting)
        {
            bytes += command.Bytes.Length;
            if (commands.Count > 0 && bytes > Parts.Settings.Raft.MaxBatchBytes)
            {
                break;
            }

            var at = CommandBytes.TimeOf(command.Bytes.Span, out _);
            var isWrong = at != 0 && at - now is > Core.Machine.AgreedTime.ToleranceMs or < -Core.Machine.AgreedTime.ToleranceMs;
            commands.Add(isWrong ? CommandBytes.WithTime(command.Bytes.Span, now!.Value) : command.Bytes);
        }

        var taken = commands.Count == 0 ? 0 : Rules.Propose(commands);
        for (var i = 0; i < taken; i++)
        {
            _waitingBytes -= _waiting.Dequeue().Command.Bytes.Length;
        }

        if (taken > 0 && Rules.Role is { } role)
        {
            _pace.Appended(role.Log.Last.Index);
        }
    }

    private void Refuse(IReadOnlyList<(NodeId Origin, ForwardedCommand Command)> commands, bool isOverLimit)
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
