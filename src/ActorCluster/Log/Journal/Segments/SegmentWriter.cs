using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorCluster.Journal.Segments;

/// <summary>Answers the journal protocol for one persistence ID, on a thread that may wait for the disk.</summary>
internal sealed class SegmentWriter(SegmentLog log) : UntypedActor, IWithTimers
{
    public static readonly TimeSpan MarkFlushDelay = TimeSpan.FromSeconds(1);

    private bool _isMarkFlushDue;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Writes a request's events as one record.</summary>
    public static void Append(SegmentLog log, WriteMessages write, ActorSystem system)
    {
        List<PendingEvent> events = [];
        IPersistentRepresentation? last = null;
        foreach (var envelope in write.Messages)
        {
            foreach (var each in EventsOf(envelope))
            {
                events.Add(new(system, each.Payload));
                last = each;
            }
        }

        if (last is not null)
        {
            log.Append(last.SequenceNr - events.Count + 1, [.. events], (last.Payload as Summarized)?.Summary ?? JournalSummary.None);
        }
    }

    /// <summary>Tells the persistent actor the outcome of its request, and then that of each event.</summary>
    public static void Respond(WriteMessages write, Exception? failure)
    {
        var actor = write.PersistentActor;
        var instance = write.ActorInstanceId;
        object outcome = failure is null
            ? WriteMessagesSuccessful.Instance
            : new WriteMessagesFailed(failure, write.Messages.OfType<AtomicWrite>().Count());
        actor.Tell(outcome, ActorRefs.NoSender);
        foreach (var envelope in write.Messages)
        {
            if (envelope is not AtomicWrite)
            {
                actor.Tell(new LoopMessageSuccess(envelope.Payload, instance), envelope.Sender);
            }

            foreach (var each in EventsOf(envelope))
            {
                outcome = failure is null ? new WriteMessageSuccess(each, instance) : new WriteMessageFailure(each, failure, instance);
                actor.Tell(outcome, each.Sender);
            }
        }
    }

    public static IEnumerable<IPersistentRepresentation> EventsOf(IPersistentEnvelope envelope) =>
        envelope is AtomicWrite ? (IEnumerable<IPersistentRepresentation>)envelope.Payload : [];

    protected override void OnReceive(object message)
    {
        BlockingThreads.PassOn();
        switch (message)
        {
            case WriteMessages write:
                var unwritten = FailureOf(() => Append(log, write, Context.System));

                // If the flush commits entries, this thread goes on to apply them, unless another message waits.
                BlockingThreads.RunLast(write, flushed => ActorChain.Run(flushed, request => Respond(request, unwritten)));
                FlushMarkSoon();
                break;
            case ReplayMessages replay:
                if (FailureOf(() => log.Open().Replay(replay, Context.System)) is { } unreadable)
                {
                    replay.PersistentActor.Tell(new ReplayMessagesFailure(unreadable));
                }

                break;
            case DeleteMessagesTo delete:
                delete.PersistentActor.Tell(FailureOf(() => log.Delete(delete.ToSequenceNr)) is { } undeleted
                    ? new DeleteMessagesFailure(undeleted, delete.ToSequenceNr)
                    : new DeleteMessagesSuccess(delete.ToSequenceNr));
                break;
            case JournalRouter.Hide hide:
                hide.Respond(FailureOf(() => log.Hide(hide.Through)));
                break;
            case JournalRouter.Purge purge:
                var failure = FailureOf(() => log.Delete(purge.Through, leavesNoTrace: true));
                Sender.Tell(failure is null ? true : new Status.Failure(failure));
                break;
            case MarkFlushDue:
                FlushMark();
                break;
            case JournalRouter.Close close:
                PostStop();
                Context.Parent.Tell(new JournalRouter.Closed(close));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop()
    {
        BlockingThreads.PassOn();
        FlushMark();
        log.Dispose();
    }

    private static Exception? FailureOf(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception cause)
        {
            // Whatever has failed is the response. Without one, the persistent actor would wait forever.
            return cause;
        }
    }

    private void FlushMarkSoon()
    {
        if (!_isMarkFlushDue)
        {
            _isMarkFlushDue = true;
            Timers.StartSingleTimer(nameof(MarkFlushDue), new MarkFlushDue(), MarkFlushDelay);
        }
    }

    private void FlushMark()
    {
        _isMarkFlushDue = false;
        if (FailureOf(log.FlushMark) is { } failure)
        {
            Context.GetLogger().Warning("{0} is read again before its next write: {1}", log.Folder.Path, failure.Message);
        }
    }

    private sealed record MarkFlushDue : INoSerializationVerificationNeeded;
}
