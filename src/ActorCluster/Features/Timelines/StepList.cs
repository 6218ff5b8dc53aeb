using ActorCluster.Audit;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Timelines;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Steps;

namespace ActorCluster.Timelines;

/// <summary>Describes an instance's steps. The history says that an operator has ended one, and the audit trail who and why.</summary>
internal static class StepList
{
    public const int StepsPerPage = 200;

    private const int MaxValueLength = 16_000;
    private const int MaxListed = 20;

    /// <summary>An audit record has its node's time, and a history the log's.</summary>
    private const long MaxClockDifferenceMs = 60_000;

    public static async Task<StepPage> OfAsync(TimelineSource source, StepsQuery query, FoundSteps found)
    {
        var filter = new ActionFilter(["workflow.skip", "workflow.fail"], [query.Id], found.CreatedUnixMs - MaxClockDifferenceMs);
        var records = found.Steps.Any(IsEndedByOperator)
            ? (await source.AskAsync<OperatorActions>(new OperatorActionsQuery([filter]))).Records
            : [];
        var steps = found.Steps.Select((step, index) => WithOperator(ReplyOf(step, query.From + index + 1, found.HasEnded), step));
        var end = query.From + found.Steps.Count;
        return new([.. steps], end < found.Count ? $"{end}" : null);

        StepReply WithOperator(StepReply reply, CodeStep step) => IsEndedByOperator(step) && RecordOf(step, records) is { } record
            ? reply with { Operator = OperatorSteps.UserOf(record, source), Reason = Cut(record.Change.OperatorReason) }
            : reply;
    }

    private static bool IsEndedByOperator(CodeStep step) =>
        step.Last.IsSkipped || step.Last.Result?.Failure?.Type == WorkflowFailure.OperatorType;

    /// <summary>The record names the last attempt, or the pause before it. That of parked work names no task.</summary>
    private static AuditRecord? RecordOf(CodeStep step, IReadOnlyList<AuditRecord> records)
    {
        var pause = step.Attempts is [.., var before, _] ? before.Pause : null;
        string[] details =
        [
            AuditDetails.Of(("task", step.Call.TaskId)),
            AuditDetails.Of(("task", pause?.TaskId), ("activity", step.Call.Name)),
        ];
        var endedUnixMs = step.Last.Result!.AtUnixMs;
        var sinceUnixMs = (pause ?? step.Call).AtUnixMs - MaxClockDifferenceMs;
        return records.Where(each => each.Id.AtUnixMs >= sinceUnixMs && each.Id.AtUnixMs <= endedUnixMs + MaxClockDifferenceMs)
            .Where(each => each.Change.Details == "" ? WasParked(step) : details.Contains(each.Change.Details))
            .MinBy(each => Math.Abs(each.Id.AtUnixMs - endedUnixMs));
    }

    private static bool WasParked(CodeStep step) =>
        step.Call.Name == WorkflowNames.Stuck || step.Last.Result?.Failure?.Type == WorkflowFailure.SkippedType;

    private static StepReply ReplyOf(CodeStep step, int number, bool hasEnded)
    {
        var (call, result) = step.Last;
        var outcome = step.OutcomeIn(hasEnded);
        var isCommit = step.Kind == StepKind.Commit;
        var dueUnixMs = outcome == StepOutcome.Retrying ? step.Last.Pause?.DueUnixMs : call.DueUnixMs;
        var earlier = step.Attempts.SkipLast(1).Select(EarlierOf).TakeLast(MaxListed).ToList();
        var startedAt = TimelineStep.TimeOf(step.Attempts[0].Call.AtUnixMs);
        return new(number, Words.Of(step.Kind), step.Name, Words.Of(outcome), startedAt, step.Attempts.Count)
        {
            EndedAt = result is null || outcome == StepOutcome.Retrying ? null : TimelineStep.TimeOf(result.AtUnixMs),
            DueAt = dueUnixMs > 0 ? TimelineStep.TimeOf(dueUnixMs.Value) : null,
            IsCompensation = step.IsCompensation,
            Input = Cut(StepValues.InputOf(step)),
            Result = Cut(StepValues.ResultOf(step)),
            Error = result is null ? earlier.LastOrDefault()?.Error : Cut(StepValues.ErrorOf(result)),
            Targets = call.LockSet ?? (call.Target is { } target && !WorkflowNames.IsRefusal(call.Name) ? [target] : []),
            Topic = step.Stream?.Topic,
            Key = step.Stream?.Key,
            Events = [.. step.Commit.EventTypes.Take(MaxListed)],
            Commit = isCommit ? Cut(call.Data) : null,
            Committed = isCommit && !StepValues.HasOwnResult(step) ? Cut(result?.Data) : null,
            Earlier = earlier,
        };
    }

    private static EarlierAttemptReply EarlierOf(StepAttempt attempt, int index) => new(
        index + 1, TimelineStep.TimeOf(attempt.Result!.AtUnixMs), Excerpts.Of(StepValues.ErrorOf(attempt.Result) ?? ""),
        attempt.Call.Kind == WorkflowEventKind.ChildStarted ? attempt.Call.Target : null);

    private static string? Cut(string? text) => string.IsNullOrEmpty(text) ? null : PlainText.Cut(text, MaxValueLength);
}
