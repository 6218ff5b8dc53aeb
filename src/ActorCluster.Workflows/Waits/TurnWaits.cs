using System.Globalization;
using ActorCluster.Client.Wire;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// The waits for states that one turn's code has begun, replayed ones too. Only the code knows their conditions, so the cluster asks for a
/// look with a turn. A tag in the history leads from a recorded action to its wait.
/// <code>
/// a new wait                      is looked at in the turn that begins it
/// its stream or deadline is due   the cluster sends a turn without events, and names the action
/// the code ends                   its open waits are withdrawn, because the SDK ends no instance that has an open activity
/// </code>
/// </summary>
/// <param name="request">The turn, with its whole history.</param>
internal sealed class TurnWaits(P.OrchestratorRequest request)
{
    private const string PlaceTag = "actorcluster.wait";
    private const string SeenTag = "actorcluster.seen-version";

    private readonly List<StateWait> _begun = [];

    public bool HasCodeEnded { get; set; }

    /// <summary>Fills in a look's action.</summary>
    /// <param name="look">An action that <see cref="AddLooks"/> has returned.</param>
    /// <param name="version">The stream's version.</param>
    /// <param name="result">The step's result; null if it goes on.</param>
    public static void Report(P.ScheduleTaskAction look, long version, string? result)
    {
        look.Tags[SeenTag] = version.ToString(CultureInfo.InvariantCulture);
        look.Input = result;
    }

    /// <summary>Lets a look fail its step.</summary>
    public static void ReportFailure(P.ScheduleTaskAction look, string errorType, string message)
    {
        Report(look, version: 0, message);
        look.Tags[WorkerProtocol.LookError] = errorType;
    }

    /// <summary>Returns the options with the wait's place among its execution's waits.</summary>
    public TaskOptions Add(StateWait wait, TaskOptions options)
    {
        _begun.Add(wait);
        return options.WithTag(PlaceTag, (_begun.Count - 1).ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Adds an action for each look to a response or a chunk of one, and returns those that need the state.</summary>
    public List<(P.ScheduleTaskAction Look, StateWait Wait)> AddLooks(P.OrchestratorResponse response)
    {
        if (_begun.Count == 0 || response.Actions.Any(action => action.CompleteOrchestration is not null))
        {
            return [];
        }

        // The SDK sends the same response again after a transient error.
        while (response.Actions is [.., { ScheduleTask.Name: WorkerProtocol.Look }])
        {
            response.Actions.RemoveAt(response.Actions.Count - 1);
        }

        List<(P.ScheduleTaskAction Look, StateWait Wait)> looks = [];
        foreach (var (id, wait) in NewIn(response).Concat(DueWith(response)).ToList())
        {
            var look = new P.ScheduleTaskAction { Name = WorkerProtocol.Look };
            response.Actions.Add(new P.OrchestratorAction { Id = id, ScheduleTask = look });
            Report(look, version: 0, HasCodeEnded ? StateWait.Withdrawn : null);
            looks.Add((look, wait));
        }

        return HasCodeEnded ? [] : looks;
    }

    private IEnumerable<(int Id, StateWait Wait)> NewIn(P.OrchestratorResponse response) =>
        WaitsAmong(response.Actions.Select(action => (action.Id, action.ScheduleTask?.Tags.GetValueOrDefault(PlaceTag))));

    /// <summary>The recorded waits that are open, and need a look or a withdrawal. Those go with the response's last chunk.</summary>
    private IEnumerable<(int Id, StateWait Wait)> DueWith(P.OrchestratorResponse response)
    {
        var named = request.Properties.GetValueOrDefault(WorkerProtocol.DueLooks)?.ListValue?.Values ?? [];
#pragma warning disable CS0612 // The protocol has deprecated chunks.
        if (response.IsPartial || (named.Count == 0 && !HasCodeEnded))
#pragma warning restore CS0612
        {
            return [];
        }

        HashSet<int> due = [.. named.Select(each => (int)each.NumberValue)];
        var closed = request.PastEvents.Concat(request.NewEvents)
            .Select(each => each.TaskCompleted?.TaskScheduledId ?? each.TaskFailed?.TaskScheduledId).ToHashSet();
        return WaitsAmong(request.PastEvents
            .Where(each => (HasCodeEnded || due.Contains(each.EventId)) && !closed.Contains(each.EventId))
            .Select(each => (each.EventId, each.TaskScheduled?.Tags.GetValueOrDefault(PlaceTag))));
    }

    /// <summary>The cluster blocks a turn that leaves out a look, as it does if changed code lacks the wait.</summary>
    private IEnumerable<(int Id, StateWait Wait)> WaitsAmong(IEnumerable<(int Id, string? Place)> actions)
    {
        foreach (var (id, text) in actions)
        {
            if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var place) && place < _begun.Count)
            {
                yield return (id, _begun[place]);
            }
        }
    }
}
