using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>The JSON bodies of requests that publish.</summary>
internal static class PublishBodies
{
    /// <summary>Events that all have IDs are stored once, however often they are sent.</summary>
    public static Repetition RepetitionOf(IEnumerable<EventBatch> batches) =>
        batches.All(batch => batch.Events.All(each => each.MessageId is { Length: > 0 }))
            ? Repetition.Idempotent
            : Repetition.OnlyIfNotDone;

    /// <summary>Without the list around a single event, which would count as two levels of its data's depth.</summary>
    public static ReadOnlyMemory<byte> Shallow(P.PublishRequest request)
    {
        var list = ListOf(BatchOf(request));
        return Json.Of(list.Events is not [var only] ? (object)list : new
        {
            list.ExpectedLastOffset,
            list.ExpectedVersions,
            list.DeliverAt,
            list.DelayMs,
            only.Type,
            only.Key,
            only.MessageId,
            only.Headers,
            only.ExpiresAfterMs,
            only.Data,
            only.Encoding,
        });
    }

    public static ReadOnlyMemory<byte> Of(IEnumerable<EventBatch> batches) =>
        Json.Of(new BatchesBody([.. batches.Select(EventWire.RequestOf).Select(BatchOf)]));

    public static BatchBody BatchOf(P.PublishRequest request) => new(
        request.Topic,
        [.. request.Events.Select(BodyOf)],
        request.HasExpectedLastOffset ? request.ExpectedLastOffset : null,
        request.ExpectedVersions.Count > 0 ? request.ExpectedVersions.ToDictionary(each => each.Key, each => each.Version) : null,
        request.DeliverAtUnixMs != 0 ? DateTimeOffset.FromUnixTimeMilliseconds(request.DeliverAtUnixMs) : null,
        request.DelayMs != 0 ? request.DelayMs : null);

    /// <summary>A command in protobuf's JSON form: a put if the key has a version (null: any), and publishes in that branch.</summary>
    public static object Transaction(Bytes key, Bytes value, long? version, IEnumerable<EventBatch> batches)
    {
        if (batches.Any(batch => batch is not { ExpectedVersions: null, DeliverAt: null, Delay: null }
            || batch.Events.Any(each => each.IsBinary || each.ExpiresAfter is not null)))
        {
            throw new ActorClusterException(ErrorCodes.Invalid, "versions, delays, expiry and binary data need an atomic commit here");
        }

        var txn = new
        {
            compare = version is null ? null : new[] { new { key = key.Span.ToArray(), version } },
            success = new[] { new { requestPut = new { key = key.Span.ToArray(), value = value.Span.ToArray() } } },
        };
        var publishes = batches.Select(batch => new
        {
            batch.Topic,
            batch.ExpectedLastOffset,
            when = "TXN_SUCCEEDED",
            events = batch.Events.Select(each => new
            {
                each.Type,
                each.Key,
                data = Json.WithoutMark(each.Data).ToArray(),
                each.MessageId,
                headers = each.Headers?.Where(header => header.Value is not null).ToDictionary(),
            }),
        });
        return new { operations = publishes.Select(publish => (object)new { publish }).Prepend(new { txn }) };
    }

    /// <summary>Whether the comparison of a <see cref="Transaction"/> held. That form leaves out what is false.</summary>
    public static bool HasSucceeded(JsonElement answer) =>
        answer.GetProperty("results")[0].GetProperty("txn").TryGetProperty("succeeded", out var succeeded) && succeeded.GetBoolean();

    private static PublishBody ListOf(BatchBody batch) =>
        new(batch.Events, batch.ExpectedLastOffset, batch.ExpectedVersions, batch.DeliverAt, batch.DelayMs);

    /// <summary>Binary data is written in base64, and JSON as it is.</summary>
    private static NewEventBody BodyOf(P.NewEvent each) => new(
        each.IsBinary ? (object)each.Data.Memory : new Bytes(each.Data.Memory),
        each.Type,
        each.Key,
        each.MessageId.Length > 0 ? each.MessageId : null,
        each.Headers.Count > 0 ? each.Headers.ToDictionary(header => header.Name, header => header.Value) : null,
        each.IsBinary ? "base64" : null,
        each.ExpiresAfterMs != 0 ? each.ExpiresAfterMs : null);
}
