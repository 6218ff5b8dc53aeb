using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Steps;

namespace ActorCluster.Core.Timelines;

/// <summary>Reads an instance's latest activities, commits and signals, and its children. Failed children come first.</summary>
/// <param name="Id">The instance.</param>
/// <param name="Limit">The most of each kind.</param>
internal sealed record WorkflowEffectsQuery(string Id, int Limit) : RuleQuery
{
    private const int MaxHistoryBytes = 1 << 20;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        WorkflowRows.Instance(context.Store, Id) is { } instance
            ? (new DeferredResult(context.Store, rows => (Read(rows, instance), null)), null)
            : (null, WorkflowNames.NotFound(Id));

    /// <summary>A commit that was applied has links instead.</summary>
    private static bool IsShown(CodeStep step) => step.Call.Kind == WorkflowEventKind.ActivityScheduled
        && (step.Kind != StepKind.Commit || step.Last.Result?.Failure is not null);

    /// <summary>Earlier attempts have a limit of their own, so that they displace no activity.</summary>
    private List<ActivityAttempt> LatestAttempts(List<CodeStep> steps)
    {
        var shown = steps.TakeLast(Limit).ToList();
        var earlier = shown
            .SelectMany(step => Enumerable.Range(1, step.Attempts.Count - 1).Select(number => new ActivityAttempt(step, number)))
            .OrderBy(each => each.Attempt.Call.AtUnixMs).TakeLast(Limit);
        return [.. earlier.Concat(shown.Select(step => new ActivityAttempt(step, step.Attempts.Count)))];
    }

    private WorkflowEffects Read(IStoreReader rows, Instance instance)
    {
        var (history, next) = instance.History.Page(rows, 0, MaxHistoryBytes);

        // The result of a call may be in the part of the history that was not read.
        var activities = HistorySteps.Of(history).FindAll(step => IsShown(step) && (next is null || step.Last.Result is not null));
        var children = history.Where(each => each.Kind == WorkflowEventKind.ChildStarted).DistinctBy(each => each.Target)
            .Select(each => WorkflowRows.Instance(rows, each.Target!)).OfType<Instance>()
            .Where(child => child.Parent?.ExecutionId == instance.ExecutionId)
            .OrderBy(child => child.Status != WorkflowStatus.Failed).ThenBy(child => child.Status.IsEnded())
            .Select(child => child.Id).ToList();
        var commits = Latest(InstanceRole.Published).Concat(Latest(InstanceRole.WroteKeys)).OrderBy(commit => commit.Number).ToList();
        var signals = Latest(InstanceRole.Signaled).Reverse().ToList();
        var earlierAttempts = activities.Sum(step => step.Attempts.Count - 1);
        int[] counts = [activities.Count, earlierAttempts, children.Count, commits.Count, signals.Count];
        return new(LatestAttempts(activities), [.. children.Take(Limit)], [.. commits.TakeLast(Limit)], [.. signals.TakeLast(Limit)])
        {
            HasMore = next is not null || counts.Max() > Limit,
        };

        IEnumerable<LinkedCommit> Latest(InstanceRole role) => CommitLinks.Of(rows, Id, role).Take(Limit + 1);
    }
}

internal sealed record WorkflowEffects(
    IReadOnlyList<ActivityAttempt> Activities, IReadOnlyList<string> Children, IReadOnlyList<LinkedCommit> Commits,
    IReadOnlyList<LinkedCommit> Signals) : QueryResult
{
    public bool HasMore { get; init; }
}

/// <summary>One attempt at a step, by its number from 1.</summary>
internal sealed record ActivityAttempt(CodeStep Step, int Number)
{
    public StepAttempt Attempt => Step.Attempts[Number - 1];

    public bool IsLast => Number == Step.Attempts.Count;
}
