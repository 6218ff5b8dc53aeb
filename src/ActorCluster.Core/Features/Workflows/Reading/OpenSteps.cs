namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Failed attempts in a row at one activity or child.</summary>
/// <param name="Action">The last attempt's action.</param>
/// <param name="Count">How many have failed.</param>
/// <param name="Last">The last one's failure.</param>
internal sealed record FailedAttempts(WorkflowEvent Action, int Count, WorkflowFailure? Last)
{
    /// <summary>Whether the last attempt was a commit that only an operator can make succeed.</summary>
    public bool IsRefusedCommit => Action.Name == WorkflowNames.Commit && Last?.Type is "permission_denied" or "no_space";
}

/// <summary>
/// What only a history knows of an instance's waits. The SDKs retry in the workflow's code, so the protocol has no attempts. An action
/// with the name and input of a failed one counts as its next attempt, and a timer in the turn of a failure as the pause before that:
/// <code>
/// schedule 0 "pay", fail 0, timer 1, fired 1, schedule 2 "pay", fail 2, timer 3   →   timer 3 follows two failed attempts at "pay"
/// </code>
/// <see cref="Rules.RetryDecisions"/> uses this pairing, so a change of it needs a new log format.
/// </summary>
internal sealed class OpenSteps
{
    private readonly Dictionary<int, WorkflowEvent> _actions = [];
    private readonly Dictionary<int, FailedAttempts> _failuresBefore = [];
    private readonly Dictionary<(string? Name, string? Input), Queue<FailedAttempts>> _unrepeated = [];
    private readonly Queue<FailedAttempts> _failuresOfTurn = [];
    private readonly OrderedDictionary<string, WorkflowEvent> _entityCalls = [];

    public OpenSteps(IEnumerable<WorkflowEvent> history)
    {
        foreach (var item in history)
        {
            Read(item);
        }
    }

    /// <summary>The calls of entities that have no response.</summary>
    public IEnumerable<WorkflowEvent> EntityCalls => _entityCalls.Values;

    /// <summary>The latest request for a lock.</summary>
    public WorkflowEvent? LockRequest { get; private set; }

    /// <summary>The external events before the last action.</summary>
    public List<WorkflowEvent> EarlierEvents { get; } = [];

    /// <summary>The external events after the last action. The protocol does not say whether the code has consumed them.</summary>
    public List<WorkflowEvent> UnansweredEvents { get; } = [];

    /// <summary>The failed attempts that an open activity, child or timer follows; null if there are none.</summary>
    public FailedAttempts? FailuresBefore(int taskId) => _failuresBefore.GetValueOrDefault(taskId);

    public WorkflowEvent? ActionOf(int taskId) => _actions.GetValueOrDefault(taskId);

    private void Read(WorkflowEvent item)
    {
        if (item.IsAction)
        {
            EarlierEvents.AddRange(UnansweredEvents);
            UnansweredEvents.Clear();
        }

        switch (item.Kind)
        {
            case WorkflowEventKind.TurnStarted:
                _failuresOfTurn.Clear();
                break;
            case WorkflowEventKind.ActivityScheduled or WorkflowEventKind.ChildStarted:
                _actions[item.TaskId] = item;
                Follow(item, _unrepeated.GetValueOrDefault((item.Name, item.Data)));
                break;
            case WorkflowEventKind.TimerCreated:
                Follow(item, _failuresOfTurn);
                break;
            case WorkflowEventKind.ActivityFailed or WorkflowEventKind.ChildFailed when _actions.Remove(item.TaskId, out var action):
                Fail(action, item.Failure);
                break;
            case WorkflowEventKind.ActivityCompleted or WorkflowEventKind.ChildCompleted:
                _actions.Remove(item.TaskId);
                break;
            case WorkflowEventKind.EventRaised when item.Name is not (WorkflowNames.Cancel or WorkflowNames.Canceling):
                UnansweredEvents.Add(item);
                break;
            case WorkflowEventKind.LockRequested:
                LockRequest = item;
                break;
            case WorkflowEventKind.EntityCalled:
                _entityCalls[item.RequestId ?? ""] = item;
                break;
            case WorkflowEventKind.EntityCompleted or WorkflowEventKind.EntityFailed:
                _entityCalls.Remove(item.RequestId ?? "");
                break;
        }
    }

    private void Follow(WorkflowEvent action, Queue<FailedAttempts>? candidates)
    {
        if (candidates is not null && candidates.TryDequeue(out var failures))
        {
            _failuresBefore[action.TaskId] = failures;
        }
    }

    private void Fail(WorkflowEvent action, WorkflowFailure? failure)
    {
        var failures = new FailedAttempts(action, (FailuresBefore(action.TaskId)?.Count ?? 0) + 1, failure);
        _failuresOfTurn.Enqueue(failures);
        _unrepeated.TryAdd((action.Name, action.Data), []);
        _unrepeated[(action.Name, action.Data)].Enqueue(failures);
    }
}
