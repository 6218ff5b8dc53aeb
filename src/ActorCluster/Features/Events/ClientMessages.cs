using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using Google.Protobuf;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Events;

/// <summary>Events as messages of the client's topics.proto.</summary>
internal static class ClientMessages
{
    private static readonly byte[] ContentType = System.Text.Encoding.UTF8.GetBytes(CloudEventJson.ContentTypeHeader);

    /// <summary>A media type can make an event binary, which a client does not derive from the stored bytes.</summary>
    public static bool MaySendAsStored(ReadOnlyMemory<byte> batch) => batch.Span.IndexOf(ContentType) < 0;

    public static P.Event Of(Event each, int delivery)
    {
        var wire = new P.Event
        {
            Offset = each.Offset.Value,
            AtUnixMs = each.AtUnixMs,
            Type = each.Type,
            Key = each.Key,
            Data = UnsafeByteOperations.UnsafeWrap(each.Data),
            Traceparent = each.Trace?.Parent ?? "",
            Tracestate = each.Trace?.State ?? "",
            MessageId = each.MessageId,
            IsBinary = EventJson.IsBinary(each),
            Delivery = delivery,
            IsBatch = each.IsBatch,
        };
        if (each.Headers.Count > 0)
        {
            wire.Headers.Add(each.Headers.Select(header => new P.Header { Name = header.Key, Value = header.Value }));
        }

        return wire;
    }

    public static P.StreamPage Of(StreamPage page)
    {
        var wire = new P.StreamPage { Version = page.Version, NextVersion = page.NextVersion ?? 0 };
        wire.IsContinuation = page.KnownVersion is not null;
        if (page.Snapshot is { } snapshot)
        {
            wire.SnapshotVersion = snapshot.Version;
            wire.Snapshot = UnsafeByteOperations.UnsafeWrap(snapshot.Data);
        }

        foreach (var (version, stored) in page.Events)
        {
            var each = Of(stored, delivery: 0);
            each.Version = version;
            wire.Events.Add(each);
        }

        return wire;
    }

    public static P.ReceiveResponse Of(Received received) => new()
    {
        Generation = received.Generation,
        RedeliverAfterMs = received.RedeliverAfterMs,
        Epoch = received.Epoch,
        Events = { received.Events.Select(each => Of(each.Event, each.Delivery)) },
    };
}
