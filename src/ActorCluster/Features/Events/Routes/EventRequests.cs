using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Reads the parts of requests about topics and groups. What is wrong is a <see cref="BadRequestException"/>.</summary>
internal static class EventRequests
{
    public const int DefaultPage = 100;

    private const long LongestWaitMs = 60_000;

    public static string Topic(this HttpContext context) => context.NameInPath("topic");

    public static string Group(this HttpContext context) => context.NameInPath("group");

    public static TimeSpan WaitOf(this HttpContext context, long waitMs) =>
        AskedWait.Note(context, TimeSpan.FromMilliseconds(Math.Clamp(waitMs, 0, LongestWaitMs)));

    public static TimeSpan WaitOf(this UnaryCall call, long waitMs)
    {
        call.IsWait = waitMs > 0;
        return TimeSpan.FromMilliseconds(Math.Clamp(waitMs, 0, LongestWaitMs));
    }

    /// <summary>A topic that a body names must be one that a route can read and delete later.</summary>
    public static string Addressable(string topic) => topic is "." or ".."
        ? throw new BadRequestException($"topic '{topic}': an HTTP path cannot hold the names . and ..; choose another one")
        : topic;

    public static long? QueryNumber(this HttpContext context, string name) => context.Request.Query[name].ToString() switch
    {
        "" => null,
        var text when long.TryParse(text, out var number) && number >= 0 => number,
        var text => throw new BadRequestException($"the query parameter {name} is '{text}'; it must be a whole number, 0 or more"),
    };

    public static StartAt From(this HttpContext context) =>
        context.Request.Query["from"].ToString() is { Length: > 0 } text ? StartOf("the query parameter from", text) : StartAt.First;

    public static StartAt StartOf(string name, JsonElement json) =>
        StartOf($"\"{name}\"", json.ValueKind == JsonValueKind.String ? JsonBodies.TextOf(json, name) : json.GetRawText());

    private static StartAt StartOf(string what, string text) => StartAt.Parse(text) ?? throw new BadRequestException(
        $"{what} is '{text}'; it must be a whole number, 0 or more, or first, last, now, or a time like 2030-01-31T12:00:00Z");
}
