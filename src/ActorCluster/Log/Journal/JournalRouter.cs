using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal;

/// <summary>An Akka.Persistence plugin that gives each of the node's persistence IDs a writer, which may wait for the disk.</summary>
internal abstract class JournalRouter : UntypedActor
{
    /// <summary>Each ID's writer, and the persistent actor that has recovered it last.</summary>
    private readonly Dictionary<string, (IActorRef Writer, IActorRef Owner)> _open = [];

    /// <summary>The plugin that takes all other requests.</summary>
    protected abstract IActorRef Other { get; }

    protected abstract Props PropsOfWriter(string persistenceId);

    /// <summary>An ID's writer has closed its files.</summary>
    protected virtual void OnClosed(string persistenceId)
    {
    }

    protected IActorRef Open(string persistenceId, IActorRef owner)
    {
        var writer = _open.GetValueOrDefault(persistenceId).Writer
            ?? Context.ActorOf(PropsOfWriter(persistenceId).WithDispatcher(BlockingThreads.Dispatcher));
        _open[persistenceId] = (writer, owner);
        return writer;
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WriteMessages write when write.Messages.OfType<AtomicWrite>().FirstOrDefault() is { } first:
                Route(first.PersistenceId, write);
                break;
            case WriteMessages deferred:
                Route(_open.FirstOrDefault(each => each.Value.Owner.Equals(deferred.PersistentActor)).Key ?? "", deferred);
                break;
            case ReplayMessages replay when SegmentLogs.IsOfNode(replay.PersistenceId):
                Context.WatchWith(replay.PersistentActor, new Close(replay.PersistenceId, replay.PersistentActor));
                Open(replay.PersistenceId, replay.PersistentActor).Forward(replay);
                break;
            case DeleteMessagesTo delete:
                Route(delete.PersistenceId, delete);
                break;
            case Hide hide:
                Route(hide.PersistenceId, hide);
                break;
            case Purge purge:
                Route(purge.PersistenceId, purge);
                break;
            case Close close when IsCurrent(close):
                Route(close.PersistenceId, close);
                break;
            case Closed(var close) when IsCurrent(close):
                _open.Remove(close.PersistenceId, out var closed);
                OnClosed(close.PersistenceId);
                Context.Stop(closed.Writer);
                break;
            case Close or Closed:
                // Another actor has recovered that ID since.
                break;
            default:
                Route("", message);
                break;
        }
    }

    private bool IsCurrent(Close close) => close.Owner.Equals(_open.GetValueOrDefault(close.PersistenceId).Owner);

    private void Route(string persistenceId, object message)
    {
        if (_open.TryGetValue(persistenceId, out var open))
        {
            open.Writer.Forward(message);
        }
        else if (SegmentLogs.IsOfNode(persistenceId))
        {
            // Its actor has stopped, and waits for no response.
            Context.System.DeadLetters.Forward(message);
        }
        else
        {
            Other.Forward(message);
        }
    }

    /// <summary>Leaves the events through a sequence number out of later replays. They can still be read until they are deleted.</summary>
    internal sealed record Hide(string PersistenceId, long Through, IActorRef PersistentActor) : INoSerializationVerificationNeeded
    {
        /// <summary>The responses are those of a deletion.</summary>
        public void Respond(Exception? failure) =>
            PersistentActor.Tell(failure is null ? new DeleteMessagesSuccess(Through) : new DeleteMessagesFailure(failure, Through));
    }

    /// <summary>Asks to delete events, and to leave no trace of them in the files. The reply is true, or a failure.</summary>
    internal sealed record Purge(string PersistenceId, long Through) : INoSerializationVerificationNeeded;

    /// <summary>The persistent actor has stopped.</summary>
    internal sealed record Close(string PersistenceId, IActorRef Owner) : INoSerializationVerificationNeeded;

    /// <summary>The writer has finished that actor's requests, and closed the files.</summary>
    internal sealed record Closed(Close Request) : INoSerializationVerificationNeeded;
}
