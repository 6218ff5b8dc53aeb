using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;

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

    /// <summary>A call with the name and the input of one that has failed counts as its next attempt.</summary>
    private static List<List<ActivityAttempt>> ActivitiesIn(List<WorkflowEvent> history)
    {
        List<List<ActivityAttempt>> runs = [];
        Dictionary<int, List<ActivityAttempt>> open = [];
        Dictionary<(string? Name, string? Input), List<ActivityAttempt>> failed = [];
        foreach (var each in history)
        {
            if (each.Kind == WorkflowEventKind.ActivityScheduled)
            {
                if (!failed.Remove((each.Name, each.Data), out var run))
                {
                    run = [];
                    runs.Add(run);
                }

                run.Add(new(each, run.Count + 1, Result: null));
                open[each.TaskId] = run;
            }
            else if (each.Kind is WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed
                && open.Remove(each.TaskId, out var ended))
            {
                ended[^1] = ended[^1] with { Result = each };
                if (each.Kind == WorkflowEventKind.ActivityFailed)
                {
                    failed[(ended[0].Call.Name, ended[0].Call.Data)] = ended;
                }
            }
        }

        // A commit that was applied has links instead.
        return runs.FindAll(run => run[0].Call.Name != WorkflowNames.Commit || run[^1].Result?.Failure is not null);
    }

    /// <summary>Earlier attempts have a limit of their own, so that they displace no activity.</summary>
    private List<ActivityAttempt> LatestAttempts(List<List<ActivityAttempt>> runs)
    {
        var shown = runs.TakeLast(Limit).ToList();
        var earlier = shown.SelectMany(run => run.SkipLast(1)).OrderBy(attempt => attempt.Call.AtUnixMs).TakeLast(Limit);
        return [.. earlier.Concat(shown.Select(run => run[^1]))];
    }

    private WorkflowEffects Read(IStoreReader rows, Instance instance)
    {
        var (history, next) = instance.History.Page(rows, 0, MaxHistoryBytes);

        // The result of a call may be in the part of the history that was not read.
        var activities = ActivitiesIn(history).FindAll(run => next is null || run[^1].Result is not null);
        var children = history.Where(each => each.Kind == WorkflowEventKind.ChildStarted).DistinctBy(each => each.Target)
            .Select(each => WorkflowRows.Instance(rows, each.Target!)).OfType<Instance>()
            .Where(child => child.Parent?.ExecutionId == instance.ExecutionId)
            .OrderBy(child => child.Status != WorkflowStatus.Failed).ThenBy(child => child.Status.IsEnded())
            .Select(child => child.Id).ToList();
        var commits = Latest(InstanceRole.Published).Concat(Latest(InstanceRole.WroteKeys)).OrderBy(commit => commit.Number).ToList();
        var signals = Latest(InstanceRole.Signaled).Reverse().ToList();
        int[] counts = [activities.Count, activities.Sum(run => run.Count - 1), children.Count, commits.Count, signals.Count];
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

/// <summary>One call of an activity, with its number among the attempts, from 1. The result is null while it is open.</summary>
internal sealed record ActivityAttempt(WorkflowEvent Call, int Number, WorkflowEvent? Result);
