using System.Collections.ObjectModel;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Machine;
using Google.Protobuf;

namespace ActorCluster.Events;

/// <summary>Between the wire's words for topics and groups and the state machine's. Data is shared, never copied.</summary>
internal static class EventsTranslation
{
    public static Publish ToCore(Wire.Publish wire) =>
        new(wire.Topic, [.. wire.Events.Select(ToCore)])
        {
            Trace = wire.Traceparent.Length == 0 ? null : TraceContext.Parse(wire.Traceparent, wire.Tracestate),
            ExpectedLast = wire.HasExpectedLastOffset ? new Offset(wire.ExpectedLastOffset) : null,
            When = (PublishWhen)wire.When,
        };

    public static FetchGroup ToCore(Wire.FetchGroup wire) =>
        new(wire.Topic, wire.Group, wire.Member, wire.MaxEvents, wire.RedeliverAfterMs);

    public static AcknowledgeGroup ToCore(Wire.AcknowledgeGroup wire) =>
        new(wire.Topic, wire.Group, wire.Member, new(wire.Offset));

    public static Wire.Published ToWire(Published published) => new()
    {
        FirstOffset = published.First.Value,
        LastOffset = published.Last.Value,
        Duplicates = published.Duplicates,
        Offsets = { published.Offsets },
    };

    public static Wire.Fetched ToWire(Fetched fetched) => new()
    {
        Events = { fetched.Events.Select(ToWire) },
        Position = fetched.Position.Value,
        BusyWith = fetched.Busy?.Member ?? "",
        BusyUntilUnixMs = fetched.Busy?.UntilUnixMs ?? 0,
    };

    public static Wire.Acknowledged ToWire(Acknowledged acknowledged) => new() { Position = acknowledged.Position.Value };

    public static Wire.Event ToWire(Event each) => new()
    {
        Offset = each.Offset.Value,
        AtUnixMs = each.AtUnixMs,
        Type = each.Type,
        Key = each.Key,
        Data = UnsafeByteOperations.UnsafeWrap(each.Data),
        Traceparent = each.Trace?.Parent ?? "",
        Tracestate = each.Trace?.State ?? "",
        MessageId = each.MessageId,
        Headers = { ToWire(each.Headers) },
        IsBinary = each.IsBinary,
        ExpiresAfterMs = each.ExpiresAfterMs,
    };

    /// <summary>Decodes without copying. The generated parser judges any unusual block, so that old entries replay alike.</summary>
    internal static Publish DecodePublish(ReadOnlyMemory<byte> block, out string? unknown)
    {
        try
        {
            unknown = null;
            return PublishCoding.Decode(block, isExtended: false);
        }
        catch (FormatException)
        {
            var parsed = ToCore(Wire.Publish.Parser.ParseFrom(block.Span));
            unknown = WireSchema.Of(Wire.Publish.Descriptor).FindUnknown(block);
            return parsed;
        }
    }

    internal static Event ToCore(Wire.Event wire) => new(new(wire.Offset), wire.AtUnixMs, wire.Type, wire.Key, wire.Data.Memory)
    {
        Trace = TraceContext.Parse(wire.Traceparent, wire.Tracestate),
        MessageId = wire.MessageId,
        Headers = wire.Headers,
        IsBinary = wire.IsBinary,
        ExpiresAfterMs = wire.ExpiresAfterMs,
    };

    internal static Published ToCore(Wire.Published wire) =>
        new(new(wire.FirstOffset), new(wire.LastOffset)) { Duplicates = wire.Duplicates, Offsets = wire.Offsets.ToArray() };

    internal static Wire.Publish ToWire(Publish publish)
    {
        var wire = new Wire.Publish
        {
            Topic = publish.Topic,
            Events = { publish.Events.Select(ToWire) },
            Traceparent = publish.Trace?.Parent ?? "",
            Tracestate = publish.Trace?.State ?? "",
            When = (Wire.Publish.Types.When)publish.When,
        };
        if (publish.ExpectedLast is { } expected)
        {
            wire.ExpectedLastOffset = expected.Value;
        }

        return wire;
    }

    private static NewEvent ToCore(Wire.NewEvent wire) => new(wire.Type, wire.Key, wire.Data.Memory)
    {
        MessageId = wire.MessageId,
        Headers = wire.Headers.Count > 0 ? wire.Headers.AsReadOnly() : ReadOnlyDictionary<string, string>.Empty,
    };

    private static Wire.NewEvent ToWire(NewEvent each) => new()
    {
        Type = each.Type,
        Key = each.Key,
        Data = UnsafeByteOperations.UnsafeWrap(each.Data),
        MessageId = each.MessageId,
        Headers = { ToWire(each.Headers) },
    };

    private static IDictionary<string, string> ToWire(IReadOnlyDictionary<string, string> headers) =>
        headers as IDictionary<string, string> ?? headers.ToDictionary();
}
