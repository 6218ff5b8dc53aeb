using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.AkkaPlugins.Journal;
using ActorCluster.AkkaPlugins.Queries;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ActorCluster.AkkaPlugins;

/// <summary>
/// Persistence.Query on the journal. Offsets are <see cref="Sequence"/> values that rise in the order of the log, and a query begins
/// after the one that it is given. Live queries outlast the loss of nodes, and skip and repeat nothing.
/// </summary>
public sealed class ActorClusterReadJournal :
    IPersistenceIdsQuery,
    ICurrentPersistenceIdsQuery,
    IEventsByPersistenceIdQuery,
    ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery,
    ICurrentEventsByTagQuery,
    IAllEventsQuery,
    ICurrentAllEventsQuery
{
    /// <summary>For <c>ReadJournalFor</c>.</summary>
    public const string Identifier = "akka.persistence.query.journal.actorcluster";

    private readonly PageSource _pages;
    private readonly Bodies _bodies;
    private readonly EventAdapters _adapters;

    internal ActorClusterReadJournal(ExtendedActorSystem system, Config config)
    {
        config = config.WithFallback(DefaultConfiguration().GetConfig(Identifier));
        var (journal, pageSize) = (config.GetString("write-plugin"), config.GetInt("max-buffer-size"));
        ArgumentException.ThrowIfNullOrEmpty(journal, "write-plugin");
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(pageSize, "max-buffer-size");
        _adapters = Persistence.Instance.Apply(system).AdaptersFor(journal);
        _bodies = new Bodies(system);
        var connection = SharedConnections.Of(system, config.WithFallback(system.Settings.Config.GetConfig(journal)));
        _pages = new PageSource(connection, pageSize, Logging.GetLogger(system, this));
    }

    /// <summary>The same as <see cref="ActorClusterPlugins.DefaultConfig"/>. Persistence.Query looks for this name.</summary>
    public static Config DefaultConfiguration() => ActorClusterPlugins.DefaultConfig;

    /// <inheritdoc />
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <inheritdoc />
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <inheritdoc />
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        Events(new() { Id = persistenceId, After = Math.Max(fromSequenceNr, 1) - 1, Through = toSequenceNr, Waits = true });

    /// <inheritdoc />
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        Events(new() { Id = persistenceId, After = Math.Max(fromSequenceNr, 1) - 1, Through = toSequenceNr });

    /// <inheritdoc />
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset? offset = null) => From(offset, new() { Tag = tag, Waits = true });

    /// <inheritdoc />
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset? offset = null) => From(offset, new() { Tag = tag });

    /// <summary>All events of the store, and then new ones.</summary>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset? offset = null) => From(offset, new() { Waits = true });

    /// <summary>All events that the store has when the stream starts.</summary>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset? offset = null) => From(offset, new());

    private Source<string, NotUsed> Ids(bool isLive) =>
        _pages.Of(new PageRequest { Ids = true, Through = long.MaxValue, Waits = isLive }, page => page.Ids);

    private Source<EventEnvelope, NotUsed> From(Offset? offset, PageRequest request)
    {
        request.Through = long.MaxValue;
        (request.After, request.CountsBack, request.Max) = offset switch
        {
            null or NoOffset => (0L, false, 0),
            Sequence sequence => (sequence.Value, false, 0),
            FromEnd last => (0L, true, last.Count),
            _ => throw new ArgumentException($"offsets are NoOffset, Sequence or FromEnd, not {offset.GetType().Name}", nameof(offset)),
        };
        return Events(request);
    }

    private Source<EventEnvelope, NotUsed> Events(PageRequest request) => _pages.Of(request, page => page.Events.SelectMany(EnvelopesOf));

    private IEnumerable<EventEnvelope> EnvelopesOf(StoredEvent stored)
    {
        var read = _bodies.ReadEvent(stored);
        return _adapters.Get(read.Payload.GetType()).FromJournal(read.Payload, read.Manifest).Events.Select(
            each => new EventEnvelope(new Sequence(stored.Offset), stored.Id, stored.SequenceNr, each, read.Timestamp, [.. stored.Tags]));
    }
}

internal sealed class ActorClusterReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new ActorClusterReadJournal(system, config);
}
