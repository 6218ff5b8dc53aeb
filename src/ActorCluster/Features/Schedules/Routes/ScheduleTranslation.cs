using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Schedules;
using ActorCluster.Http;

namespace ActorCluster.Schedules.Routes;

/// <summary>Converts between the JSON of schedules and their stored form.</summary>
internal static class ScheduleTranslation
{
    private static readonly long LongestIntervalMs = (long)TimeSpan.FromDays(36_500).TotalMilliseconds;

    /// <exception cref="BadRequestException">A field is invalid.</exception>
    public static ScheduleSpec ToCore(ScheduleBody body)
    {
        var everyMs = body.EveryMs is < 1000 || body.EveryMs > LongestIntervalMs
            ? throw new BadRequestException($"the interval is {body.EveryMs} ms; it must be from 1 second to 100 years")
            : body.EveryMs ?? 0;
        return new(
            new(body.Cron?.Trim() ?? "", body.TimeZone ?? "", everyMs, TimeOf("startAt", body.StartAt), TimeOf("endAt", body.EndAt)),
            ActionOf(body),
            Choices.Parse<OverlapPolicy>("overlap", body.Overlap) ?? OverlapPolicy.Allow,
            Choices.Parse<MissedPolicy>("missed", body.Missed) ?? MissedPolicy.Once);
    }

    /// <param name="schedule">The schedule.</param>
    /// <param name="next">How many of its next occurrences to list.</param>
    /// <param name="recent">How many of its latest runs to list.</param>
    public static ScheduleReply ToReply(StoredSchedule schedule, int next, int recent = int.MaxValue)
    {
        var (problem, times) = (OrNull(schedule.Problem), Array.Empty<DateTimeOffset>());
        try
        {
            times = schedule.IsPaused ? [] : [.. ScheduleCalendar.Of(schedule).After(schedule.SettledUnixMs).Take(next)];
        }
        catch (FormatException unknownZone)
        {
            problem ??= unknownZone.Message;
        }

        var runs = schedule.Recent.Take(recent).Select(run => new ScheduleRunReply(
            DateTimeOffset.FromUnixTimeMilliseconds(run.ScheduledUnixMs), Words.Of(run.Outcome), run.Count,
            run.HasFired ? run.Detail : null, run.HasFired ? null : run.Detail));
        var (status, owner) = (Words.Of(schedule.State), OrNull(schedule.Owner));
        return new(schedule.Name, status, BodyOf(schedule.Spec), owner, problem, schedule.Runs, times, [.. runs]);
    }

    private static ScheduleAction ActionOf(ScheduleBody body) => (body.Saga, body.Workflow, body.Publish) switch
    {
        ({ } saga, null, null) => new(ActionKind.Saga, saga.Definition, TextOf(saga.Input)),
        (null, { } flow, null) => new(ActionKind.Workflow, flow.Name, TextOf(flow.Input)) { WorkflowVersion = flow.Version ?? "" },
        (null, null, { } publish) =>
            new(ActionKind.Event, publish.Topic, TextOf(publish.Data)) { EventType = publish.Type ?? "", EventKey = publish.Key ?? "" },
        _ => throw new BadRequestException("give exactly one of saga, workflow and publish"),
    };

    private static ScheduleBody BodyOf(ScheduleSpec spec)
    {
        var (timing, action, overlap, missed) = spec;
        JsonElement? input = action.Input.Length == 0 ? null : JsonElement.Parse(action.Input);
        return new(
            OrNull(timing.Cron), OrNull(timing.TimeZone), timing.EveryMs == 0 ? null : timing.EveryMs,
            TextOf(timing.StartUnixMs), TextOf(timing.EndUnixMs),
            action.Kind == ActionKind.Saga ? new(action.Name, input) : null,
            action.Kind == ActionKind.Workflow ? new(action.Name, input, OrNull(action.WorkflowVersion)) : null,
            action.Kind == ActionKind.Event ? new(action.Name, OrNull(action.EventType), OrNull(action.EventKey), input) : null,
            Words.Of(overlap), Words.Of(missed));
    }

    private static long TimeOf(string name, string? text) => text is null ? 0
        : TimeText.Parse(text)?.ToUnixTimeMilliseconds() is > 0 and var unixMs ? unixMs
        : throw new BadRequestException($"{name} is '{PlainText.OneLine(text)}'; it must be a time such as 2030-01-31T12:00:00Z");

    private static string? TextOf(long unixMs) => unixMs == 0
        ? null
        : DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture);

    /// <summary>A list of schedules nests the input more deeply, and its readers must still be able to parse it.</summary>
    private static string TextOf(JsonElement? json) => json?.GetRawText() is not { } text ? ""
        : Sagas.SagaJson.IsJson(System.Text.Encoding.UTF8.GetBytes(text)) ? text
        : throw new BadRequestException("the input is nested too deeply");

    private static string? OrNull(string text) => text.Length == 0 ? null : text;
}
