using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Timelines;

/// <summary>Reads one event with the numbers of its commits.</summary>
internal sealed record LinkedEventQuery(string Topic, long Offset) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var topic = context.Get<EventStore>().TopicOf(Topic);
        var log = topic.Log;
        if (Offset < log.First || Offset > log.Stable)
        {
            return (new LinkedEvent(null, []) { IsAhead = Offset > log.Stable, Spread = topic.SpreadRejection }, null);
        }

        var links = TopicLinks.At(context.Store, Topic, Offset);
        return (log.Read(Offset, events => Read(events, links)), null);
    }

    private LinkedEvent Read(EventLog log, List<PageLink> links)
    {
        try
        {
            var found = log[Offset];
            return new(found.IsErased || log.IsHidden(found) ? null : found, links);
        }
        catch (LostEventsException lost)
        {
            return new(null, links) { Loss = lost.Message };
        }
    }
}

/// <summary>The event is null if no reader can get it.</summary>
internal sealed record LinkedEvent(Event? Event, IReadOnlyList<PageLink> Links) : QueryResult
{
    /// <summary>Whether the offset is not used yet, or waits behind an open Kafka transaction.</summary>
    public bool IsAhead { get; init; }

    public string? Loss { get; init; }

    /// <summary>Names the spaces that have the events of a spread topic.</summary>
    public Rejection? Spread { get; init; }
}
