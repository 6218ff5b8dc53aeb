using System.Runtime.Serialization;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal;
using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Replication.Persistence;

/// <summary>Asks the journal's actor for the first page of compacted entries that it holds after an index.</summary>
/// <param name="After">The index.</param>
/// <param name="Base">The log's base, at which the page ends at the latest.</param>
/// <param name="ReplyTo">Gets the <see cref="PageResult"/>.</param>
/// <param name="OfLeader">The rules' request; null for another reader.</param>
internal sealed record ReadPage(LogIndex After, LogIndex Base, IActorRef ReplyTo, PageRequest? OfLeader = null)
    : INoSerializationVerificationNeeded;

/// <param name="Request">The request.</param>
/// <param name="Page">Null if the journal has no such page, or has failed.</param>
/// <param name="Failure">Why the journal cannot be read now.</param>
internal sealed record PageResult(ReadPage Request, EntryPage? Page, Exception? Failure = null) : INoSerializationVerificationNeeded;

/// <summary>Reads the rows of one span beside the journal's writes, tells its parent <see cref="Done"/>, and stops.</summary>
/// <param name="request">The request.</param>
/// <param name="span">The rows.</param>
/// <param name="persistenceId">The log's ID.</param>
/// <param name="segments">Null if the journal is in a database.</param>
internal sealed class PageReader(ReadPage request, RowSpan span, string persistenceId, SegmentLog? segments) : UntypedActor
{
    protected override void PreStart()
    {
        if (segments is null)
        {
            var plugin = Akka.Persistence.Persistence.Instance.Apply(Context.System).JournalFor("");
            Context.ActorOf(ActorProps.Of(() => new TableReader(plugin, persistenceId, span.FirstRow, span.LastRow)));
            return;
        }

        try
        {
            var serializer = new EventSerializer((ExtendedActorSystem)Context.System, null);
            End(PageOf(segments.Read(span.FirstRow, span.LastRow).Select(row => serializer.Deserialize(persistenceId, row))));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or SerializationException)
        {
            End(null, cause);
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TableContent table:
                End(PageOf(table.Events));
                break;
            case ReplayMessagesFailure failure:
                End(null, failure.Cause);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private EntryPage? PageOf(IEnumerable<IPersistentRepresentation> rows)
    {
        var page = span.PageOf(rows.Select(row => row.Payload).OfType<JournalEvent.EntriesAppended>());
        return page?.Slice(request.After > span.Previous.Index ? request.After : span.Previous.Index, request.Base);
    }

    private void End(EntryPage? page, Exception? failure = null)
    {
        Context.Parent.Tell(new Done(span, new(request, page, failure)));
        Context.Stop(Self);
    }

    internal sealed record Done(RowSpan Span, PageResult Result) : INoSerializationVerificationNeeded;
}
