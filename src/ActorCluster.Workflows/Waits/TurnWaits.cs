using System.Globalization;
using ActorCluster.Client.Wire;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Waits;

/// <summary>
/// The waits that one run of an orchestrator's code has begun, replayed ones too. Only the code knows the condition of a wait for a state,
/// so the cluster asks for a look with a turn. A tag in the history leads from a recorded action to its wait.
/// <code>
/// a new wait                      is looked at in the turn that begins it
/// its stream or deadline is due   the cluster sends a turn without events, and names the action
/// the code closes it, or ends     it is withdrawn, because the SDK ends no instance that has an open activity
/// </code>
/// </summary>
internal sealed class TurnWaits
{
    private const string PlaceTag = "actorcluster.wait";

    /// <summary>By their places among all waits for states that the code has begun.</summary>
    private readonly SortedDictionary<int, Call> _open = [];
    private int _begun;

    public bool HasCodeEnded { get; private set; }

    public LostTimers Timers { get; } = new();

    public TakenSignals Signals { get; } = new();

    public void NoteEndOfCode()
    {
        HasCodeEnded = true;
        Signals.Close();
        Timers.Close();
    }

    /// <summary>Calls a wait's activity, with the wait's place among the options.</summary>
    public Task<T> Begin<T>(StateWait wait, TaskOptions options, Func<TaskOptions, Task<T>> call)
    {
        var place = _begun++;
        var result = call(options.WithTag(PlaceTag, place.ToString(CultureInfo.InvariantCulture)));
        _open[place] = new(wait, result);
        return result;
    }

    /// <summary>Adds an action for each look to a response or a chunk of one, and returns those that need the state.</summary>
    public List<DueLook> AddLooks(P.OrchestratorRequest request, P.OrchestratorResponse response)
    {
        _open.Where(each => each.Value.HasResult).ToList().ForEach(each => _open.Remove(each.Key));
        if (_open.Count == 0 || response.Actions.Any(action => action.CompleteOrchestration is not null))
        {
            return [];
        }

        // The SDK sends the same response again after a transient error.
        while (response.Actions is [.., { ScheduleTask.Name: WorkerProtocol.Look }])
        {
            response.Actions.RemoveAt(response.Actions.Count - 1);
        }

        foreach (var action in response.Actions)
        {
            Find(action.ScheduleTask?.Tags.GetValueOrDefault(PlaceTag))?.NoteNew(action.Id);
        }

        HashSet<int> added = [.. response.Actions.Select(action => action.Id)];
        List<DueLook> looks = [];
        foreach (var call in _open.Values.Where(call => call.Id is { } id && added.Contains(id)))
        {
            AddLook(call, action => new(call.Wait, action) { NewTicket = call.Ticket });
        }

        foreach (var call in DueWith(request, response).Where(call => !added.Contains(call.Id!.Value)))
        {
            AddLook(call, action => new(call.Wait, action) { Seen = DueLook.SeenIn(request, call.Id!.Value) });
        }

        return looks;

        void AddLook(Call call, Func<P.ScheduleTaskAction, DueLook> create)
        {
            var look = create(new() { Name = WorkerProtocol.Look });
            response.Actions.Add(new P.OrchestratorAction { Id = call.Id!.Value, ScheduleTask = look.Action });
            look.Report(version: 0, IsLeft(call) ? StateWait.Withdrawn : null);
            if (!IsLeft(call))
            {
                looks.Add(look);
            }
        }
    }

    private bool IsLeft(Call call) => HasCodeEnded || call.Wait.IsClosed;

    /// <summary>
    /// The recorded waits that need a look or a withdrawal. Those go with the response's last chunk. The cluster blocks a turn that leaves
    /// out a look, as it does if changed code lacks the wait.
    /// </summary>
    private IEnumerable<Call> DueWith(P.OrchestratorRequest request, P.OrchestratorResponse response)
    {
#pragma warning disable CS0612 // The protocol has deprecated chunks.
        if (response.IsPartial)
#pragma warning restore CS0612
        {
            return [];
        }

        FindReplayed(request);
        var named = request.Properties.GetValueOrDefault(WorkerProtocol.DueLooks)?.ListValue?.Values ?? [];
        HashSet<int> due = [.. named.Select(each => (int)each.NumberValue)];
        return _open.Values.Where(call => call.Id is { } id && (IsLeft(call) || due.Contains(id)));
    }

    /// <summary>Searches the history from its end, and only until each open wait has its action's number.</summary>
    private void FindReplayed(P.OrchestratorRequest request)
    {
        var missing = _open.Values.Count(call => call.Id is null);
        for (var i = request.PastEvents.Count - 1; missing > 0 && i >= 0; i--)
        {
            if (Find(request.PastEvents[i].TaskScheduled?.Tags.GetValueOrDefault(PlaceTag)) is { Id: null } call)
            {
                call.Id = request.PastEvents[i].EventId;
                missing--;
            }
        }
    }

    private Call? Find(string? place) =>
        int.TryParse(place, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? _open.GetValueOrDefault(number) : null;

    private sealed class Call(StateWait wait, Task result)
    {
        public StateWait Wait => wait;

        /// <summary>The number of its action; null until that is found.</summary>
        public int? Id { get; set; }

        /// <summary>0 for a replayed wait, whose requests name its ticket.</summary>
        public long Ticket { get; private set; }

        /// <summary>A cancel fails a wait in the code even if the cluster has spared it.</summary>
        public bool HasResult => result.IsCompleted && result.Exception?.InnerException is not WorkflowCanceledException;

        public void NoteNew(int id)
        {
            Id = id;
            Ticket = Ticket > 0 ? Ticket : Random.Shared.NextInt64(1, long.MaxValue);
        }
    }
}
