using ActorCluster.Client.Wire;
using ActorCluster.Workflows;
using Google.Protobuf.WellKnownTypes;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Records actions as a node would, and lets the seed choose which of them end next, and how.</summary>
internal sealed class ScriptedHistory(int seed)
{
    private const string CommitResult = """{"revision":1,"batches":[]}""";

    private readonly Random _random = new(seed);
    private readonly List<P.HistoryEvent> _past = [];
    private readonly List<P.OrchestratorAction> _open = [];
    private DateTime _now = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private bool _hasEnded;

    /// <summary>The rules under which the instance has begun; 0 for the earliest.</summary>
    public int Defaults { get; init; }

    /// <summary>The same turn at an earlier time, as a worker gets it whose response is lost.</summary>
    public static P.OrchestratorRequest EarlierAttemptAt(P.OrchestratorRequest turn, int events)
    {
        var attempt = turn.Clone();
        attempt.NewEvents.Clear();
        attempt.NewEvents.AddRange(turn.NewEvents.Take(1 + events).Select(each => each.Clone()));
        attempt.NewEvents[0].Timestamp -= Duration.FromTimeSpan(TimeSpan.FromSeconds(1));
        return attempt;
    }

    public P.OrchestratorRequest? NextTurn()
    {
        _now = _now.AddDays(1);
        var start = new P.ExecutionStartedEvent
        {
            Name = "flow",
            Input = $"{seed}",
            OrchestrationInstance = new() { InstanceId = "a", ExecutionId = "e" },
        };
        List<P.HistoryEvent> events = _past.Count == 0
            ? [new() { ExecutionStarted = start }]
            : [.. Enumerable.Range(0, _random.Next(1, 3)).Select(_ => NextEvent())];
        events.Insert(0, new() { OrchestratorStarted = new() });
        events.ForEach(each => Stamp(each, id: -1));
        var turn = new P.OrchestratorRequest { InstanceId = "a", ExecutionId = "e", PastEvents = { _past }, NewEvents = { events } };
        turn.Properties[WorkerProtocol.Defaults] = Value.ForNumber(Defaults);
        return _hasEnded ? null : turn;
    }

    public void Record(P.OrchestratorRequest turn, P.OrchestratorResponse response)
    {
        _past.AddRange(turn.NewEvents);
        _hasEnded = response.Actions.Any(action => action.CompleteOrchestration is not null);
        foreach (var action in response.Actions.Where(action => action.CompleteOrchestration is null))
        {
            _past.Add(Stamp(EventOf(action), action.Id));
            _open.AddRange(action.SendEvent is null ? [action] : []);
        }
    }

    private static P.HistoryEvent EventOf(P.OrchestratorAction action) => action switch
    {
        { ScheduleTask: { } task } => new() { TaskScheduled = new() { Name = task.Name } },
        { CreateSubOrchestration: { } child } =>
            new() { SubOrchestrationInstanceCreated = new() { Name = child.Name, InstanceId = child.InstanceId } },
        { CreateTimer: { } timer } => new() { TimerCreated = new() { FireAt = timer.FireAt } },
        _ => new() { EventSent = new() { Name = action.SendEvent.Name, InstanceId = action.SendEvent.Instance.InstanceId } },
    };

    private P.HistoryEvent Stamp(P.HistoryEvent item, int id)
    {
        item.EventId = id;
        item.Timestamp = Timestamp.FromDateTime(_now);
        return item;
    }

    private P.HistoryEvent NextEvent()
    {
        if (_open.Count == 0 || _random.Next(8) == 0)
        {
            return new() { EventRaised = new() { Name = "go", Input = "\"go\"" } };
        }

        var action = _open[_random.Next(_open.Count)];
        _open.Remove(action);
        var id = action.Id;
        var failure = _random.Next(3) == 0 ? new P.TaskFailureDetails { ErrorType = "Broken", ErrorMessage = "it broke" } : null;
        var isCommit = action.ScheduleTask?.Name.StartsWith(WorkflowExtensions.CommitActivity, StringComparison.Ordinal) == true;
        var result = isCommit ? CommitResult : $"\"r{id}\"";
        return (action, failure) switch
        {
            ({ CreateTimer: { } timer }, _) => new() { TimerFired = new() { TimerId = id, FireAt = timer.FireAt } },
            ({ ScheduleTask: not null }, null) => new() { TaskCompleted = new() { TaskScheduledId = id, Result = result } },
            ({ ScheduleTask: not null }, _) => new() { TaskFailed = new() { TaskScheduledId = id, FailureDetails = failure } },
            (_, null) => new() { SubOrchestrationInstanceCompleted = new() { TaskScheduledId = id, Result = result } },
            _ => new() { SubOrchestrationInstanceFailed = new() { TaskScheduledId = id, FailureDetails = failure } },
        };
    }
}
