using System.Collections.Immutable;
using System.Runtime.Serialization;
using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorCluster.Journal.Marked;

/// <summary>
/// Does one persistence ID's requests to an SQL plugin in turn. It writes the mark after each commit and before the response, and checks
/// each replay against it.
/// </summary>
/// <param name="plugin">The SQL plugin.</param>
/// <param name="folder">Has the mark.</param>
/// <param name="place">Names the events in messages.</param>
internal sealed class MarkWriter(IActorRef plugin, DiskJournalFolder folder, string place) : UntypedActor, IWithTimers
{
    private readonly Queue<object> _requests = [];
    private MarkFile _file = new(folder, isIntact: false);
    private JournalMark _mark;
    private bool _isMarkFlushDue;

    /// <summary>Takes the plugin's responses to the current request; null if there is none.</summary>
    private Action<object>? _onResponse;

    /// <summary>The writes since a replay has found damage. They become one transaction when the damaged events are deleted.</summary>
    private List<IPersistentRepresentation>? _replacement;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case MarkFlushDue:
                FlushMark();
                break;
            case IJournalResponse or TableContent:
                _onResponse?.Invoke(message);
                break;
            default:
                _requests.Enqueue(message);
                break;
        }

        while (_onResponse is null && _requests.TryDequeue(out var request))
        {
            Begin(request);
        }
    }

    protected override void PostStop()
    {
        FlushMark();
        _file.Dispose();
    }

    private static Exception? FailureOf(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or SerializationException)
        {
            return cause;
        }
    }

    private void Begin(object request)
    {
        switch (request)
        {
            case WriteMessages write when _replacement is not null:
                _replacement.AddRange(write.Messages.SelectMany(SegmentWriter.EventsOf));
                SegmentWriter.Respond(write, null);
                break;
            case WriteMessages write:
                Write(
                    [.. write.Messages.SelectMany(SegmentWriter.EventsOf)],
                    _mark.Deleted,
                    failure => ActorChain.Run(write, written => SegmentWriter.Respond(written, failure)));
                break;
            case DeleteMessagesTo delete when _replacement is not null:
                Write(_replacement, delete.ToSequenceNr, failure => EndRepair(delete, failure));
                break;
            case DeleteMessagesTo delete:
                plugin.Tell(delete, delete.PersistentActor);
                break;
            case JournalRouter.Hide hide:
                hide.Respond(WriteMark(_mark with { Deleted = Math.Max(_mark.Deleted, hide.Through) }));
                break;
            case ReplayMessages replay:
                Read(replay);
                break;
            case CreateMark(var persistenceId) when !File.Exists(folder.MarkPath):
                Read(new(1, long.MaxValue, long.MaxValue, persistenceId, ActorRefs.Nobody));
                break;
            case JournalRouter.Close close:
                PostStop();
                Context.Parent.Tell(new JournalRouter.Closed(close));
                break;
        }
    }

    private void Write(List<IPersistentRepresentation> events, long deleted, Action<Exception?> ended)
    {
        if (events is not [.., var last])
        {
            ended(null);
            return;
        }

        var plain = events.Select(each => each.Payload is Summarized both ? each.WithPayload(both.Event) : each).ToImmutableList();
        var mark = new JournalMark(last.SequenceNr, deleted, (last.Payload as Summarized)?.Summary ?? JournalSummary.None);
        var left = events.Count;
        plugin.Tell(new WriteMessages([new AtomicWrite(plain)], Self, 0));
        _onResponse = response =>
        {
            // Each event gets a response, and all have the same outcome.
            if (response is WriteMessageSuccess or WriteMessageFailure or WriteMessageRejected && --left == 0)
            {
                _onResponse = null;
                ended((response as WriteMessageFailure)?.Cause ?? (response as WriteMessageRejected)?.Cause ?? WriteMark(mark));
            }
        };
    }

    /// <summary>The mark hides the damaged events by now, so their deletion may be interrupted.</summary>
    private void EndRepair(DeleteMessagesTo delete, Exception? failure)
    {
        _replacement = null;
        if (failure is null)
        {
            Begin(delete);
        }
        else
        {
            delete.PersistentActor.Tell(new DeleteMessagesFailure(failure, delete.ToSequenceNr));
        }
    }

    private void Read(ReplayMessages replay)
    {
        if (SqlMarks.Of(Context.System)!.FindSchemaDamage() is { } corrupt)
        {
            replay.PersistentActor.Tell(new ReplayMessagesFailure(corrupt));
            return;
        }

        if (FailureOf(ReadMark) is { } unreadable)
        {
            replay.PersistentActor.Tell(new ReplayMessagesFailure(unreadable));
            return;
        }

        ReadTable(replay, first: _mark.Deleted + 1);
    }

    private void ReadMark()
    {
        var stored = JournalMark.Read(folder);
        _file.Dispose();
        _file = new(folder, isIntact: stored is not null);
        _mark = stored ?? new(0, 0, JournalSummary.None);
    }

    /// <summary>Hidden events are read only if the others are damaged.</summary>
    private void ReadTable(ReplayMessages replay, long first)
    {
        var hidden = _mark.Deleted;
        Context.ActorOf(ActorProps.Of(() =>
            new TableReader(plugin, replay.PersistenceId, first, long.MaxValue) { HiddenThrough = hidden }));
        _onResponse = response =>
        {
            _onResponse = null;
            if (response is not TableContent table)
            {
                replay.PersistentActor.Tell(response);
            }
            else if (first > 1 && table.DamageBy(_mark, place) is not null)
            {
                ReadTable(replay, first: 1);
            }
            else if (FailureOf(() => Replay(replay, table)) is { } failure)
            {
                replay.PersistentActor.Tell(new ReplayMessagesFailure(failure));
            }
        };
    }

    private void Replay(ReplayMessages replay, TableContent table)
    {
        var damage = table.DamageBy(_mark, place);
        damage?.Report(replay);
        _replacement = damage is null ? null : [];
        if (_mark.Summary.Promises.Length == 0 && table.Events.Count > 0 && table.Highest > _mark.Flushed)
        {
            // The registers respond from these events without writing first.
            WarnOf(WriteMark(_mark with { Flushed = table.Highest }));
        }

        // A repair also needs to see deleted events, which may show that the table is another member's.
        var deleted = damage is null ? _mark.Deleted : 0;
        foreach (var each in table.Events.Where(each => each.SequenceNr > deleted && each.Payload is not DamagedEvent))
        {
            replay.PersistentActor.Tell(new ReplayedMessage(each), ActorRefs.NoSender);
        }

        replay.PersistentActor.Tell(new RecoverySuccess(Math.Max(table.Highest, _mark.Flushed)), ActorRefs.NoSender);
    }

    private Exception? WriteMark(JournalMark mark) => FailureOf(() =>
    {
        _file.Write(mark, flushes: mark.Deleted != _mark.Deleted);
        _mark = mark;
        if (!_isMarkFlushDue)
        {
            _isMarkFlushDue = true;
            Timers.StartSingleTimer(nameof(MarkFlushDue), new MarkFlushDue(), SegmentWriter.MarkFlushDelay);
        }
    });

    private void FlushMark()
    {
        if (_isMarkFlushDue && !_file.IsFlushed)
        {
            WarnOf(FailureOf(() => _file.Write(_mark, flushes: true)));
        }

        _isMarkFlushDue = false;
    }

    private void WarnOf(Exception? failure)
    {
        if (failure is not null)
        {
            Context.GetLogger().Warning("{0} cannot be written: {1}", folder.MarkPath, failure.Message);
        }
    }

    /// <summary>Asks to mark the stored events, unless there is a mark.</summary>
    internal sealed record CreateMark(string PersistenceId) : INoSerializationVerificationNeeded;

    private sealed record MarkFlushDue : INoSerializationVerificationNeeded;
}
