using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>Makes the messages of topics.proto from an application's events, and from the JSON of the HTTP routes.</summary>
internal static class EventWire
{
    /// <summary>Smaller batches are copied: they may go out with other callers' events after their own call has ended.</summary>
    public const int MaxCopiedBytes = 24 << 10;

    /// <exception cref="ActorClusterException">The data of an event is not JSON.</exception>
    /// <exception cref="ArgumentException">A text has half of a surrogate pair.</exception>
    public static P.PublishRequest RequestOf(EventBatch batch)
    {
        var request = new P.PublishRequest
        {
            Topic = Checked(batch.Topic),
            DeliverAtUnixMs = Math.Max(0, batch.DeliverAt?.ToUnixTimeMilliseconds() ?? 0),
            DelayMs = (long)Math.Ceiling(batch.Delay?.TotalMilliseconds ?? 0),
        };
        var copies = batch.Events.Sum(each => (long)each.Data.Span.Length) <= MaxCopiedBytes;
        request.Events.Add(batch.Events.Select(each => WireOf(each, copies)));
        if (batch.ExpectedLastOffset is { } expected)
        {
            request.ExpectedLastOffset = expected;
        }

        if (batch.ExpectedVersions is { } versions)
        {
            request.ExpectedVersions.Add(versions.Select(each => new P.ExpectedVersion { Key = Checked(each.Key), Version = each.Value }));
        }

        return request;
    }

    public static P.Event EventOf(JsonElement json)
    {
        var (data, isBinary) = (json.GetProperty("data"), json.TryGetProperty("encoding", out _));
        var wire = new P.Event
        {
            Offset = json.GetProperty("offset").GetInt64(),
            AtUnixMs = json.GetProperty("at").GetDateTimeOffset().ToUnixTimeMilliseconds(),
            Type = json.GetProperty("type").GetString(),
            Key = json.GetProperty("key").GetString(),
            Data = UnsafeByteOperations.UnsafeWrap(isBinary ? data.GetBytesFromBase64() : Json.Raw(data).Memory),
            IsBinary = isBinary,
            MessageId = json.Text("messageId") ?? "",
            Traceparent = json.Text(ActivityHeaders.Parent) ?? "",
            Tracestate = json.Text(ActivityHeaders.State) ?? "",
            Delivery = json.TryGetProperty("delivery", out var delivery) ? delivery.GetInt32() : 0,
        };
        if (json.TryGetProperty("headers", out var headers))
        {
            wire.Headers.Add(headers.EnumerateObject().Select(each => new P.Header { Name = each.Name, Value = each.Value.GetString() }));
        }

        return wire;
    }

    /// <summary>An event whose data is all its JSON, as the node has written it.</summary>
    public static P.Event Verbatim(JsonElement json) => new()
    {
        Offset = json.GetProperty("offset").GetInt64(),
        Key = json.Text("key") ?? "",
        Data = UnsafeByteOperations.UnsafeWrap(Json.Raw(json).Memory),
    };

    public static P.NewEvent WireOf(NewEvent each, bool copies)
    {
        var data = each.IsBinary ? each.Data.Memory : JsonIn(each.Data);
        var wire = new P.NewEvent
        {
            Type = Checked(each.Type),
            Key = Checked(each.Key),
            Data = copies ? ByteString.CopyFrom(data.Span) : UnsafeByteOperations.UnsafeWrap(data),
            MessageId = Checked(each.MessageId),
            IsBinary = each.IsBinary,
            ExpiresAfterMs = each.ExpiresAfter switch
            {
                null => 0,
                { Ticks: > 0 } time => (long)Math.Ceiling(time.TotalMilliseconds),
                var time => throw new ActorClusterException(ErrorCodes.Invalid, $"ExpiresAfter is {time}: give a positive time, or null"),
            },
        };
        if (each.Headers is { Count: > 0 } headers)
        {
            wire.Headers.Add(headers.Where(header => header.Value is not null)
                .Select(header => new P.Header { Name = Checked(header.Key), Value = Checked(header.Value) }));
        }

        return wire;
    }

    /// <summary>An event as a reader will get it, still without an offset.</summary>
    public static P.Event StoredOf(P.NewEvent sent, DateTimeOffset at) => new()
    {
        AtUnixMs = at.ToUnixTimeMilliseconds(),
        Type = sent.Type,
        Key = sent.Key,
        Data = sent.Data,
        IsBinary = sent.IsBinary,
        MessageId = sent.MessageId,
        Headers = { sent.Headers },
    };

    /// <summary>An embedded node passes a slice of a whole batch, which an event that the application keeps must not retain.</summary>
    public static ReadOnlyMemory<byte> DataOf(P.Event wire)
    {
        var data = wire.Data.Memory;
        var isWholeArray = MemoryMarshal.TryGetArray(data, out var place) && place.Count == place.Array!.Length;
        return isWholeArray ? data : data.ToArray();
    }

    /// <summary>Protobuf would replace half of a surrogate pair silently.</summary>
    public static string Checked(string? text)
    {
        StrictUtf8.Encoding.GetByteCount(text ??= "");
        return text;
    }

    /// <summary>The value alone, as a node finds it in a JSON body.</summary>
    private static ReadOnlyMemory<byte> JsonIn(Bytes data)
    {
        var json = data.Memory[^Json.WithoutMark(data).Length..].Trim(" \t\r\n"u8);
        return (Utf8.IsValid(json.Span) ? JsonSyntax.ProblemOf(json.Span) : "It is not UTF-8.") is { } problem
            ? throw new ActorClusterException(ErrorCodes.Invalid, $"the data is not JSON: {problem} For other bytes, set IsBinary.")
            : json;
    }
}
