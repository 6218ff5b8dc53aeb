using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Imports;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Events.Routes;

/// <summary>Translates the messages of an import in the client's topics.proto.</summary>
internal static class ImportMessages
{
    public static ImportEvents ToCore(P.ImportRequest request) =>
        new(request.Topic, request.Id, request.After, request.Digest, [.. request.Events.Select(ToCore)]);

    public static P.ImportResponse ToWire(ImportProgress progress, IEnumerable<KeyVersionCheck> leftOut) => new()
    {
        Events = progress.Events,
        Digest = progress.Digest,
        LeftOutEvents = progress.LeftOutEvents,
        LeftOutStreams = progress.LeftOutStreams,
        LeftOut = { leftOut.Select(stream => new P.LeftOutStream { Key = stream.Key, Version = stream.Version }) },
    };

    private static ImportedEvent ToCore(P.ImportedEvent wire) => new(wire.Line, ToCore(wire.Event ?? new()))
    {
        Trace = TraceContext.Parse(wire.Traceparent, wire.Tracestate),
        Version = wire.Version,
        IsAfterErasure = wire.IsAfterErasure,
        PendingFor = [.. wire.PendingFor],
    };

    private static NewEvent ToCore(P.NewEvent wire)
    {
        Dictionary<string, string> headers = [];
        foreach (var header in wire.Headers)
        {
            headers[header.Name] = header.Value;
        }

        return new(wire.Type, wire.Key, wire.Data.Memory)
        {
            MessageId = wire.MessageId,
            Headers = headers,
            IsBinary = wire.IsBinary,
            ExpiresAfterMs = wire.ExpiresAfterMs,
        };
    }
}
