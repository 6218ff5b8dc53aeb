using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Workflows.Routes.WorkflowRequest;

namespace ActorCluster.Workflows.Routes;

/// <summary>What can be done to all instances that a filter matches.</summary>
internal enum BulkChange
{
    Retry,
    Rewind,
    Cancel,
    Terminate,
    Dismiss,
}

/// <summary>The changes that read before they write: those of open activities, and those of many instances.</summary>
internal sealed class WorkflowChanges(WorkflowService service)
{
    public static readonly string[] Filters =
        ["status", "name", "prefix", "problem", "activity", "tag", "createdFrom", "createdTo", "endedFrom", "endedTo", "waited"];

    private const int MaxOperationsPerCommand = 100;
    private const int MaxTasksNamed = 10;

    /// <summary>Enough for an instance's ID, an activity's name and the rest of an operation.</summary>
    private const int OperationBytes = 4 << 10;

    public static WorkflowOperation TerminationOf(string id, HttpContext context) =>
        new TerminateWorkflow(id, TextOf(context, "reason") is { } reason ? JsonText.Of(reason) : null)
        {
            IsRecursive = FlagOf(context, "recursive"),
        };

    /// <summary>Retries, fails or skips the chosen activities. The default is the parked work, or else the only open activity.</summary>
    public async Task ResolveAsync(HttpContext context, WorkAction action)
    {
        var id = IdOf(context);
        var task = TextOf(context, "task") is null ? (int?)null : Choices.Count(context, "task", 0, 0, int.MaxValue);
        var activity = TextOf(context, "activity");
        var text = action == WorkAction.Skip ? await JsonOfAsync(context) : TextOf(context, "reason");
        var isPlain = task is null && activity is null && (text is null || action != WorkAction.Skip);
        var parkedChange = new RetryParkedWork(id) { Skips = action != WorkAction.Retry };
        int changed;
        string? outcome = null;
        string? delay = null;
        if (WorkflowNames.IsEntity(id))
        {
            changed = isPlain
                ? (await service.ExecuteAsync(parkedChange, context.RequestAborted)).Changed
                : throw new BadRequestException("an entity has no activities: leave out task, activity and result");
        }
        else if (await FindAsync(id, context.RequestAborted) is var found && found.Parked > 0 && isPlain && action != WorkAction.Fail)
        {
            if (action == WorkAction.Retry && found is { Parked: 1, Waits: [{ Kind: WaitKind.Cleanup }, ..] })
            {
                var problem = $"the cleanup of workflow instance '{id}' cannot run again: do it by hand, and then skip it";
                throw new CommandFailedException(Failures.Of(new Rejection(RejectionReason.Conflict, problem)));
            }

            changed = (await service.ExecuteAsync(parkedChange, context.RequestAborted)).Changed;
        }
        else
        {
            var chosen = Chosen(found, action, task, activity);
            if (action == WorkAction.Skip && text is null && chosen.Find(NeedsResult) is { } open)
            {
                throw new BadRequestException(
                    $"activity '{open.Activity}' needs a result to be skipped, because its workflow would read false, 0 or null: "
                    + "give the JSON as --result, or as the body. Give null if the code reads no result");
            }

            var changes = chosen.Select(wait => Guarded(found, ChangeOf(id, wait, action, text)));
            changed = (await SubmitAsync([.. changes], text, context.RequestAborted)).Sum();
            delay = action == WorkAction.Retry && changed > 0 ? (await ObstaclesAsync(context)).Of(found, chosen) : null;
            outcome = action == WorkAction.Skip && chosen is [var first, ..] ? OutcomeOfSkip(first, text) : null;
        }

        await HttpReplies.WriteAsync(context, new WorkflowChangeReply(id, changed) { Outcome = outcome, Delay = delay });
    }

    /// <summary>Changes one page of instances. Each is changed only if it still has the execution that was read.</summary>
    public async Task ChangeAllAsync(HttpContext context, BulkChange change)
    {
        RequireFilter(context);
        var query = QueryOf(FilterOf(context, service.Time), change);
        var page = await service.AskAsync<WorkflowPage>(query, Consistency.Linearizable, context.RequestAborted);
        List<(WorkflowInfo Instance, List<WorkflowOperation> Operations)> plans =
            [.. page.Workflows.Select(each => (each, PlanOf(each, change, query, context)))];
        var isDryRun = FlagOf(context, "dryRun");
        List<WorkflowOperation> operations = [.. plans.SelectMany(plan => plan.Operations.Select(each => Guarded(plan.Instance, each)))];
        var counts = isDryRun ? [] : await SubmitAsync(operations, TextOf(context, "reason"), context.RequestAborted);
        var retries = change == BulkChange.Retry ? await ObstaclesAsync(context) : null;
        List<BulkItemReply> items = [];
        var done = 0;
        foreach (var (instance, planned) in plans)
        {
            var obstacle = planned.Count == 0 ? ObstacleOf(instance, change)
                : isDryRun || counts.GetRange(done, planned.Count).Sum() > 0 ? null
                : "has changed in the meantime";
            var delay = obstacle is null ? retries?.Of(instance, instance.Waits.Where(query.Selects)) : null;
            items.Add(new(instance.Id, instance.Name, IsChanged: obstacle is null, obstacle) { Delay = delay });
            done += planned.Count;
        }

        await HttpReplies.WriteAsync(context, new BulkReply(items, isDryRun, page.Next));
    }

    /// <summary>An empty filter is often an unset variable of a script. It must not widen the change.</summary>
    private static void RequireFilter(HttpContext context)
    {
        var given = Array.FindAll(Filters, context.Request.Query.ContainsKey);
        if (Array.Find(given, name => context.Request.Query[name].Any(string.IsNullOrEmpty)) is { } empty)
        {
            throw new BadRequestException($"the filter {empty} is empty");
        }

        if (given.Length == 0 && !FlagOf(context, "all"))
        {
            throw new BadRequestException($"give a filter ({string.Join(", ", Filters)}), or all=true");
        }
    }

    private static WorkflowsQuery QueryOf(WorkflowsQuery filter, BulkChange change) => filter with
    {
        Statuses = filter.Statuses != WorkflowStatuses.All ? filter.Statuses
            : change is BulkChange.Rewind or BulkChange.Dismiss ? WorkflowStatuses.Failed
            : change == BulkChange.Retry && filter.Problems is not null ? WorkflowStatuses.All
            : WorkflowStatuses.All & ~WorkflowStatuses.Ended,
        Waits = change is BulkChange.Retry or BulkChange.Dismiss || filter.FiltersByWaits ? WaitDepth.ForChange : null,
        WithRewindObstacles = change == BulkChange.Rewind,
    };

    private static List<WorkflowOperation> PlanOf(WorkflowInfo instance, BulkChange change, WorkflowsQuery query, HttpContext context) =>
        change switch
        {
            BulkChange.Retry => RetriesOf(instance, query),
            BulkChange.Rewind when instance.RewindObstacle is null => [new RewindWorkflow(instance.Id, TextOf(context, "reason"))],
            BulkChange.Dismiss when instance.Waits.Any(wait => wait.Kind == WaitKind.Failure) =>
                [new DismissFailure(instance.Id, TextOf(context, "reason"))],
            BulkChange.Cancel when !instance.Status.IsEnded() && !instance.IsCanceling =>
                [new CancelWorkflow(instance.Id, TextOf(context, "reason"))],
            BulkChange.Terminate when !instance.Status.IsEnded() => [TerminationOf(instance.Id, context)],
            _ => [],
        };

    /// <summary>A second attempt beside a running one could repeat its effect, so that needs the activity's name as a filter.</summary>
    private static List<WorkflowOperation> RetriesOf(WorkflowInfo instance, WorkflowsQuery query)
    {
        List<Wait> waits = [.. instance.Waits.Where(query.Selects).Where(wait => query.Activity is not null || IsRetryUseful(wait))];
        List<WorkflowOperation> retries = [.. waits.Where(CanRetry).Select(wait => ChangeOf(instance.Id, wait, WorkAction.Retry, null))];
        if (instance.Parked > 0 && waits.Exists(wait => wait.Problem == WaitProblem.Parked && !CanRetry(wait)))
        {
            retries.Add(new RetryParkedWork(instance.Id));
        }

        return retries;

        static bool IsRetryUseful(Wait wait) =>
            wait is { IsRunning: false, Kind: not WaitKind.Cleanup, Problem: not (null or WaitProblem.Unserved) };
    }

    private static string ObstacleOf(WorkflowInfo instance, BulkChange change) => change switch
    {
        BulkChange.Retry => "has no parked, failing or mismatched work that waits",
        BulkChange.Rewind => instance.RewindObstacle!,
        BulkChange.Dismiss => "has no failure that needs an operator",
        _ => instance.IsCanceling ? "is canceled already" : $"has ended as {instance.Status.Text()}",
    };

    private static bool CanRetry(Wait wait) => wait.TaskId is not null || wait is { Kind: WaitKind.Turn, Problem: not null };

    private static List<Wait> Chosen(WorkflowInfo instance, WorkAction action, int? task, string? activity)
    {
        List<Wait> open = [.. instance.Waits.Where(wait => wait.TaskId is not null || (action == WorkAction.Retry && CanRetry(wait)))];
        if (task is not null || activity is not null)
        {
            var named = open.FindAll(wait => (task is null || wait.TaskId == task)
                && (activity is null || activity.Equals(wait.Activity, StringComparison.OrdinalIgnoreCase)));
            return named.Count > 0 ? named : throw Refusal(RejectionReason.NotFound, $"has no such open activity{Listed(open)}");
        }

        // A timer after a failure need not be a retry. Only its task or name, or several failures in a row, make it one.
        open.RemoveAll(wait => wait is { Kind: WaitKind.Retry, Problem: null });
        var blocking = open.FindAll(wait => wait.Problem is WaitProblem.Parked or WaitProblem.Mismatch or WaitProblem.Stalled);
        return blocking.Count > 0 ? blocking
            : open.Count <= 1 ? open
            : throw Refusal(RejectionReason.Conflict, $"has several open activities: choose by task or by activity{Listed(open)}");

        CommandFailedException Refusal(RejectionReason reason, string problem) =>
            new(Failures.Of(new Rejection(reason, $"workflow instance '{instance.Id}' {problem}")));

        static string Listed(List<Wait> waits) => string.Concat(
            waits.Where(wait => wait.TaskId is not null).Take(MaxTasksNamed).Select(wait => $"; task {wait.TaskId} is '{wait.Activity}'"));
    }

    /// <summary>A skipped commit fails, because the code would take a result for the proof that its changes are stored.</summary>
    private static WorkflowOperation ChangeOf(string id, Wait wait, WorkAction action, string? text)
    {
        var skipsCommit = action == WorkAction.Skip && wait.Activity == WorkflowNames.Commit;
        return new ResolveWork(id, skipsCommit ? WorkAction.Fail : action)
        {
            TaskId = wait.TaskId ?? WorkflowEvent.NoTask,
            Activity = wait.Kind == WaitKind.Retry ? wait.Activity : null,
            Text = skipsCommit ? "an operator has skipped the commit, so nothing was changed" : text,
        };
    }

    private static bool NeedsResult(Wait wait) => wait.Activity is not (WorkflowNames.Stuck or WorkflowNames.Commit);

    private static string? OutcomeOfSkip(Wait wait, string? result) => wait.Activity switch
    {
        WorkflowNames.Stuck => null,
        WorkflowNames.Commit => "the commit fails, and changes nothing",
        _ => $"it gets the result {WaitText.Cut(result!)}, or a failed attempt if its code expects another type",
    };

    private static WorkflowOperation Guarded(WorkflowInfo instance, WorkflowOperation change) =>
        new GuardedChange(instance.Id, instance.ExecutionId, change);

    private Task<RetryObstacles> ObstaclesAsync(HttpContext context) => RetryObstacles.ReadAsync(service, context.RequestAborted);

    private async Task<WorkflowInfo> FindAsync(string id, CancellationToken cancellation)
    {
        var query = new WorkflowQuery(id, WithPayloads: false) { Waits = WaitDepth.ForChange with { HistoryChunks = long.MaxValue } };
        var found = await service.AskAsync<WorkflowFound>(query, Consistency.Linearizable, cancellation);
        return found.Workflow ?? throw new CommandFailedException(Failures.Of(WorkflowNames.NotFound(id)));
    }

    /// <summary>Returns how much each operation has changed.</summary>
    /// <param name="operations">The operations.</param>
    /// <param name="text">The reason or result that each of them carries.</param>
    /// <param name="cancellation">Ends the wait.</param>
    private async Task<List<int>> SubmitAsync(List<WorkflowOperation> operations, string? text, CancellationToken cancellation)
    {
        if (service.CheckPayload("reason or result", text) is { } rejection)
        {
            throw new CommandFailedException(Failures.Of(rejection));
        }

        var fitting = service.MaxCommandBytes / 2 / (OperationBytes + Encoding.UTF8.GetByteCount(text ?? ""));
        List<int> counts = [];
        foreach (var some in operations.Chunk(Math.Clamp(fitting, 1, MaxOperationsPerCommand)))
        {
            var answer = await service.SubmitAsync(some, cancellation);
            counts.AddRange(answer.EnsureSuccess().Results.Select(each => ((WorkflowOutcome)each.Local!).Changed));
        }

        return counts;
    }
}
