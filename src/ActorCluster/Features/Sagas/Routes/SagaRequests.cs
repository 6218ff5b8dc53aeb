using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Sagas.Routes;

/// <summary>Reads the options of a saga's start and the filters of a list. Mistakes are a <see cref="BadRequestException"/>.</summary>
internal static class SagaRequests
{
    private const string ADuration = "a duration such as 30s, 12h or 7d";
    private const string ATime = "a time such as 2030-01-31T12:00:00Z";

    public static SagaStartOptions StartOptions(JsonElement body, DateTimeOffset now) => new()
    {
        Version = JsonBodies.Optional(body, "version") is null ? null : (int)JsonBodies.Number(body, "version", 1, int.MaxValue),
        StartAt = (OptionalText(body, "delay"), OptionalText(body, "startAt")) switch
        {
            (null, null) => null,
            ({ } delay, null) => now + (DurationText.Parse(delay) ?? throw Wrong("delay", delay, ADuration)),
            (null, { } time) => TimeText.Parse(time) ?? throw Wrong("startAt", time, ATime),
            _ => throw new BadRequestException("give a delay or a time to start at, not both"),
        },
    };

    public static SagasQuery Filtered(SagasQuery query, HttpContext context, DateTimeOffset now)
    {
        return query with
        {
            Definition = Text("definition"),
            IdPrefix = Text("prefix"),
            Parent = Text("parent"),
            SinceUnixMs = Time("since"),
            UntilUnixMs = Time("until"),
            Version = Text("version") is not { } version ? null
                : int.TryParse(version, out var number) && number > 0 ? number
                : throw Wrong("version", version, "a whole number from 1"),
            Waiting = Text("waiting") is not { } word ? null
                : word.All(char.IsAsciiLetter) && Enum.TryParse<SagaWait>(word, true, out var wait) && wait != SagaWait.None ? wait
                : throw Wrong("waiting", word, "start, limit, timer, signal, event, child or person"),
        };

        string? Text(string name) => context.Request.Query[name].ToString() is { Length: > 0 } text ? text : null;

        long? Time(string name) => Text(name) is { } text
            ? (TimeText.ParseArgument(text) ?? now - DurationText.Parse(text)
                ?? throw Wrong(name, text, $"{ATime}, or {ADuration} before now")).ToUnixTimeMilliseconds()
            : null;
    }

    public static string? OptionalText(JsonElement body, string name) =>
        JsonBodies.Optional(body, name) is null ? null : JsonBodies.Text(body, name);

    private static BadRequestException Wrong(string name, string text, string what) =>
        new($"{name} is '{PlainText.OneLine(text)}'; it must be {what}");
}
