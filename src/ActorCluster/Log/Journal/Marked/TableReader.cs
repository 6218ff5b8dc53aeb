using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal.Marked;

/// <summary>Replays an ID once, and tells its parent the <see cref="TableContent"/> or a <see cref="ReplayMessagesFailure"/>.</summary>
internal sealed class TableReader(IActorRef plugin, string persistenceId) : UntypedActor
{
    private const string TimeoutKey = "recovery-event-timeout";

    private readonly List<IPersistentRepresentation> _events = [];

    protected override void PreStart()
    {
        var config = Context.System.Settings.Config;
        var usual = config.GetTimeSpan($"akka.persistence.journal-plugin-fallback.{TimeoutKey}");
        SetReceiveTimeout(config.GetTimeSpan($"{config.GetString("akka.persistence.journal.plugin")}.{TimeoutKey}", usual));
        plugin.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, persistenceId, Self));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed:
                _events.Add(replayed.Persistent);
                break;
            case RecoverySuccess end:
                End(new TableContent(_events, end.HighestSequenceNr));
                break;
            case ReplayMessagesFailure:
                End(message);
                break;
            case ReceiveTimeout:
                End(new ReplayMessagesFailure(new TimeoutException($"the database has not responded for {Context.ReceiveTimeout}")));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void End(object result)
    {
        Context.Parent.Tell(result);
        Context.Stop(Self);
    }
}
