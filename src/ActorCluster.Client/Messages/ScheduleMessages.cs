using System.Text.Json;

namespace ActorCluster.Client.Messages;

// The bodies of the routes of schedules. The OpenAPI document is made from them.
internal sealed record ScheduleBody(
    string? Cron = null, string? TimeZone = null, long? EveryMs = null, string? StartAt = null, string? EndAt = null,
    ScheduledSaga? Saga = null, ScheduledWorkflow? Workflow = null, ScheduledEvent? Publish = null,
    string? Overlap = null, string? Missed = null);

internal sealed record ScheduledSaga(string Definition, JsonElement? Input = null);

internal sealed record ScheduledWorkflow(string Name, JsonElement? Input = null, string? Version = null);

internal sealed record ScheduledEvent(string Topic, string? Type = null, string? Key = null, JsonElement? Data = null);

/// <summary>A schedule. Its definition can be sent back as the body of a PUT.</summary>
internal sealed record ScheduleReply(
    string Name, string Status, ScheduleBody Definition, string? Owner, string? Problem, long Runs, IReadOnlyList<DateTimeOffset> Next,
    IReadOnlyList<ScheduleRunReply> Recent);

internal sealed record ScheduleRunReply(DateTimeOffset ScheduledAt, string Outcome, long Count, string? RunId, string? Reason);

internal sealed record SchedulePage(IReadOnlyList<ScheduleReply> Schedules, string? Next);

internal sealed record ScheduleTriggered(string RunId);

internal sealed record ScheduleDeleted(string Name);
