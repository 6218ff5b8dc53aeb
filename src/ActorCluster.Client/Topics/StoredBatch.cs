using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>Decodes the batches that a node sends as it has stored them.</summary>
internal static class StoredBatch
{
    public static P.EventPage Expand(P.EventPage page) => page.Events.Any(each => each.IsBatch)
        ? new() { Events = { page.Events.SelectMany(each => each.IsBatch ? EventsOf(each) : [each]) } }
        : page;

    private static IEnumerable<P.Event> EventsOf(P.Event batch)
    {
        var events = P.PublishRequest.Parser.ParseFrom(batch.Data).Events;
        return events.Select((each, i) => new P.Event
        {
            Offset = batch.Offset - events.Count + 1 + i,
            AtUnixMs = batch.AtUnixMs,
            Type = each.Type,
            Key = each.Key,
            Data = each.Data,
            Traceparent = batch.Traceparent,
            Tracestate = batch.Tracestate,
            MessageId = each.MessageId,
            Headers = { each.Headers },
            IsBinary = each.IsBinary,
        });
    }
}
