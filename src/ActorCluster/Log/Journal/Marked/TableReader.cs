using ActorCluster.Core.Raft;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal.Marked;

/// <summary>Replays an ID once, and tells its parent the <see cref="TableContent"/> or a <see cref="ReplayMessagesFailure"/>.</summary>
/// <param name="plugin">The SQL plugin.</param>
/// <param name="persistenceId">The ID.</param>
/// <param name="first">The first sequence number to read.</param>
/// <param name="last">The last one.</param>
internal sealed class TableReader(IActorRef plugin, string persistenceId, long first, long last) : UntypedActor
{
    private const string TimeoutKey = "recovery-event-timeout";

    private readonly List<IPersistentRepresentation> _events = [];

    /// <summary>The log's entries through this sequence number are left out, because they may not fit into memory.</summary>
    public long HiddenThrough { get; init; }

    protected override void PreStart()
    {
        var config = Context.System.Settings.Config;
        var usual = config.GetTimeSpan($"akka.persistence.journal-plugin-fallback.{TimeoutKey}");
        SetReceiveTimeout(config.GetTimeSpan($"{config.GetString("akka.persistence.journal.plugin")}.{TimeoutKey}", usual));
        plugin.Tell(new ReplayMessages(first, last, long.MaxValue, persistenceId, Self));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplayedMessage { Persistent: { Payload: JournalEvent.EntriesAppended } row } when row.SequenceNr <= HiddenThrough:
                break;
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
