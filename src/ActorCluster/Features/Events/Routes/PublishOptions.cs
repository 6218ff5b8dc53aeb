using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Reads the fields of a body that concern all its events: conditions and the time of delivery.</summary>
internal static class PublishOptions
{
    private const string Expected = EventBodies.Expected;
    private const string Versions = "expectedVersions";
    private const string DeliverAt = "deliverAt";
    private const string Delay = "delayMs";

    public static readonly string[] Fields = [Expected, Versions, DeliverAt, Delay];

    /// <exception cref="BadRequestException">A field has the wrong type.</exception>
    public static Publish Read(JsonElement body, Publish publish) => publish with
    {
        ExpectedLast = JsonBodies.Optional(body, Expected) is null ? null : new Offset(JsonBodies.Number(body, Expected, null)),
        ExpectedVersions = JsonBodies.Optional(body, Versions) is { } versions ? VersionsOf(versions) : [],
        DeliverAtUnixMs = JsonBodies.Optional(body, DeliverAt) is null ? 0 : TimeOf(JsonBodies.Text(body, DeliverAt)),
        DelayMs = JsonBodies.Number(body, Delay, 0),
    };

    private static KeyVersionCheck[] VersionsOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object ? [.. json.EnumerateObject().Select(VersionOf)] : throw Wrong();

    private static KeyVersionCheck VersionOf(JsonProperty key) =>
        new(JsonBodies.NameOf(key), JsonBodies.WholeOf(key.Value) ?? throw Wrong());

    private static BadRequestException Wrong() => new($$"""{{Versions}} must have a whole number for each key, like {"account-1": 3}""");

    private static long TimeOf(string text) => TimeText.Parse(text) is { } time
        ? Math.Max(0, time.ToUnixTimeMilliseconds())
        : throw new BadRequestException($"\"{DeliverAt}\" is '{PlainText.OneLine(text)}'; it must be a time like 2030-01-31T12:00:00Z");
}
