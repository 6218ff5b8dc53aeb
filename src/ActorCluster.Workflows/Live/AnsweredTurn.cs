using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Live;

/// <summary>The events that a live execution has read in a turn, and the actions that its code has answered with.</summary>
internal sealed class AnsweredTurn(IEnumerable<P.HistoryEvent> read, IEnumerable<P.OrchestratorAction> actions)
{
    private readonly P.HistoryEvent[] _read = [.. read];
    private readonly Shape[] _actions = [.. actions.Select(ShapeOf)];

    /// <summary>Whether the history has grown by exactly this turn. A turn that only looks at states adds nothing.</summary>
    public bool IsRecordedAs(IList<P.HistoryEvent> added)
    {
        if (added.Count == 0)
        {
            return _read is [{ OrchestratorStarted: not null }] && _actions.Length == 0;
        }

        return added.Take(_read.Length).SequenceEqual(_read) && added.Skip(_read.Length).Select(ShapeOf).SequenceEqual(_actions);
    }

    private static Shape ShapeOf(P.OrchestratorAction action) => action switch
    {
        { ScheduleTask: { } task } => new(action.Id, P.HistoryEvent.EventTypeOneofCase.TaskScheduled, task.Name),
        { CreateSubOrchestration: { } child } =>
            new(action.Id, P.HistoryEvent.EventTypeOneofCase.SubOrchestrationInstanceCreated, child.Name),
        { CreateTimer: not null } => new(action.Id, P.HistoryEvent.EventTypeOneofCase.TimerCreated, Name: null),
        { SendEvent: { } sent } => new(action.Id, P.HistoryEvent.EventTypeOneofCase.EventSent, sent.Name),
        _ => new(action.Id, P.HistoryEvent.EventTypeOneofCase.None, Name: null),
    };

    private static Shape ShapeOf(P.HistoryEvent item) => new(
        item.EventId, item.EventTypeCase, item.TaskScheduled?.Name ?? item.SubOrchestrationInstanceCreated?.Name ?? item.EventSent?.Name);

    /// <summary>What a replay compares of an action.</summary>
    private readonly record struct Shape(int Id, P.HistoryEvent.EventTypeOneofCase Kind, string? Name);
}
