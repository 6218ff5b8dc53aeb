namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// The last use of each action number in a history. Most SDKs use a number once, but the one for Python keeps it through a retry policy:
/// <code>
/// schedule 1, fail 1, timer 2, fired 2, schedule 1, done 1
/// </code>
/// </summary>
internal sealed class NumberedActions
{
    private readonly SortedDictionary<int, Use> _last = [];

    public NumberedActions(IEnumerable<WorkflowEvent> history)
    {
        foreach (var (place, item) in history.Index())
        {
            var known = _last.GetValueOrDefault(item.TaskId);
            if (item.IsAction)
            {
                _last[item.TaskId] = new(item, Result: null, RetriedAt: IsRetry(item) ? place : 0);
            }
            else if (known is not null)
            {
                _last[item.TaskId] = known with { Result = item };
            }
        }
    }

    /// <summary>The actions without a result.</summary>
    public IEnumerable<WorkflowEvent> Open => _last.Values.Where(each => each.Result is null).Select(each => each.Action);

    /// <summary>Whether the action's number is new, or that of the same call whose last attempt has failed.</summary>
    public bool Allows(WorkflowEvent action) => !_last.ContainsKey(action.TaskId) || IsRetry(action);

    /// <summary>Whether the event at this place in the history belongs to an attempt that was retried under the same number.</summary>
    public bool IsOfEarlierAttempt(WorkflowEvent item, int place) => place < _last.GetValueOrDefault(item.TaskId)?.RetriedAt;

    private bool IsRetry(WorkflowEvent action) =>
        _last.GetValueOrDefault(action.TaskId) is { Result.Kind: WorkflowEventKind.ActivityFailed or WorkflowEventKind.ChildFailed } last
        && (last.Action.Kind, last.Action.Name, last.Action.Data ?? "") == (action.Kind, action.Name, action.Data ?? "");

    private sealed record Use(WorkflowEvent Action, WorkflowEvent? Result, int RetriedAt);
}
