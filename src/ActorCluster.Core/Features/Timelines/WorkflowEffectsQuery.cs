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
    private static List<ActivityRun> ActivitiesIn(List<WorkflowEvent> history)
    {
        List<ActivityRun> runs = [];
        Dictionary<int, ActivityRun> open = [];
        Dictionary<(string? Name, string? Input), ActivityRun> failed = [];
        foreach (var each in history)
        {
            if (each.Kind == WorkflowEventKind.ActivityScheduled)
            {
                if (!failed.Remove((each.Name, each.Data), out var run))
                {
                    run = new(each);
                    runs.Add(run);
                }

                run.Attempts++;
                run.Result = null;
                open[each.TaskId] = run;
            }
            else if (each.Kind is WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ActivityFailed
                && open.Remove(each.TaskId, out var ended))
            {
                ended.Result = each;
                if (each.Kind == WorkflowEventKind.ActivityFailed)
                {
                    failed[(ended.Call.Name, ended.Call.Data)] = ended;
                }
            }
        }

        // A commit that was applied has links instead.
        return runs.FindAll(run => run.Call.Name != WorkflowNames.Commit || run.Result?.Failure is not null);
    }

    private WorkflowEffects Read(IStoreReader rows, Instance instance)
    {
        var (history, next) = instance.History.Page(rows, 0, MaxHistoryBytes);

        // The result of a call may be in the part of the history that was not read.
        var activities = ActivitiesIn(history).FindAll(run => next is null || run.Result is not null);
        var children = history.Where(each => each.Kind == WorkflowEventKind.ChildStarted).DistinctBy(each => each.Target)
            .Select(each => WorkflowRows.Instance(rows, each.Target!)).OfType<Instance>()
            .Where(child => child.Parent?.ExecutionId == instance.ExecutionId)
            .OrderBy(child => child.Status != WorkflowStatus.Failed).ThenBy(child => child.Status.IsEnded())
            .Select(child => child.Id).ToList();
        var commits = Latest(InstanceRole.Published).Concat(Latest(InstanceRole.WroteKeys)).OrderBy(commit => commit.Number).ToList();
        var signals = Latest(InstanceRole.Signaled).Reverse().ToList();
        int[] counts = [activities.Count, children.Count, commits.Count, signals.Count];
        return new([.. activities.TakeLast(Limit)], [.. children.Take(Limit)], [.. commits.TakeLast(Limit)], [.. signals.TakeLast(Limit)])
        {
            HasMore = next is not null || counts.Max() > Limit,
        };

        IEnumerable<LinkedCommit> Latest(InstanceRole role) => CommitLinks.Of(rows, Id, role).Take(Limit + 1);
    }
}

internal sealed record WorkflowEffects(
    IReadOnlyList<ActivityRun> Activities, IReadOnlyList<string> Children, IReadOnlyList<LinkedCommit> Commits,
    IReadOnlyList<LinkedCommit> Signals) : QueryResult
{
    public bool HasMore { get; init; }
}

/// <summary>The first call of an activity, and the result of its last attempt.</summary>
internal sealed class ActivityRun(WorkflowEvent call)
{
    public WorkflowEvent Call => call;

    public int Attempts { get; set; }

    public WorkflowEvent? Result { get; set; }
}
