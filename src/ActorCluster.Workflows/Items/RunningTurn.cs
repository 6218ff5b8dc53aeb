using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Live;
using ActorCluster.Workflows.Steps;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Values;
using ActorCluster.Workflows.Waits;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Items;

/// <summary>An orchestrator's exception, and whether an event of this turn has caused it.</summary>
internal sealed record ThrownByCode(Exception Exception, bool IsNew);

/// <summary>
/// One run of an instance's code, and its turn. The code and the worker's interceptors share this, one after the other. A replay has one
/// turn, and a <see cref="LiveExecution"/> advances to further ones.
/// </summary>
internal sealed class RunningTurn(string token, P.OrchestratorRequest request)
    : HeldItem(token, (int?)request.Properties.GetValueOrDefault(WorkerProtocol.Defaults)?.NumberValue ?? 0)
{
    /// <summary>A longer replay takes more time than the entry that it would save.</summary>
    private const int MaxBytesOfReceived = 64 << 10;

    private P.OrchestratorRequest? _received;
    private Dictionary<int, P.HistoryEvent>? _calls;

    public static new RunningTurn? Current => HeldItem.Current as RunningTurn;

    /// <summary>It has no past events if the SDK fetches them, which it does only for an instance with unwatched code.</summary>
    public P.OrchestratorRequest Request => request;

    public string InstanceId => request.InstanceId;

    public string? ExecutionId { get; } = request.ExecutionId;

    /// <summary>The start with the instance's own input. Null until it has passed the application's interceptors.</summary>
    public P.ExecutionStartedEvent? Start { get; set; }

    /// <summary>A plain SDK that has read the notice has not sent it back. The history then needs that SDK's rules.</summary>
    public bool IsCanceled { get; } = HasCancel(request);

    /// <summary>Null in a replay.</summary>
    public LiveExecution? Live { get; init; }

    public TurnSteps Steps { get; } = new();

    public TurnWaits Waits { get; } = new();

    /// <summary>Null until the code runs.</summary>
    public WorkerValues? Values { get; set; }

    /// <summary>Null until the code runs, and for an instance with unwatched code.</summary>
    public TurnWatch? Watch { get; set; }

    public ThrownByCode? Thrown { get; set; }

    /// <summary>The signals that the code has waited for. The SDK ignores case.</summary>
    public HashSet<string> AwaitedSignals { get; } = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The signals that have arrived without a wait.</summary>
    public IEnumerable<string> UnawaitedSignals => TakenSignals.RaisedIn(request).Where(name => !AwaitedSignals.Contains(name));

    /// <summary>A response may be sent in chunks, or again.</summary>
    public bool IsFailureLogged { get; set; }

    public static bool HasCancel(P.OrchestratorRequest turn) =>
        turn.NewEvents.Any(each => each.EventRaised?.Name == CanceledRun.NoticeEvent)
        || turn.PastEvents.Any(each => each.EventSent?.Name == CanceledRun.NoticeEvent);

    /// <summary>Begins the next turn of the same code.</summary>
    /// <param name="nextToken">Its completion token.</param>
    /// <param name="next">Has only the past events that were added since this turn.</param>
    public void Advance(string nextToken, P.OrchestratorRequest next)
    {
        Token = nextToken;
        IsFailureLogged = false;
        request.PastEvents.AddRange(next.PastEvents);
        request.NewEvents.Clear();
        request.NewEvents.AddRange(next.NewEvents);
        request.Properties.Clear();
        request.Properties.Add(next.Properties);
        if (_calls is not null)
        {
            NoteCalls(_calls, next.PastEvents);
        }
    }

    /// <summary>The call of the activity or child whose result or failure an event has; null for any other event.</summary>
    public P.HistoryEvent? CallOf(P.HistoryEvent result)
    {
        var id = result.TaskCompleted?.TaskScheduledId ?? result.TaskFailed?.TaskScheduledId
            ?? result.SubOrchestrationInstanceCompleted?.TaskScheduledId ?? result.SubOrchestrationInstanceFailed?.TaskScheduledId;
        return id is null ? null : (_calls ??= NoteCalls([], request.PastEvents)).GetValueOrDefault(id.Value);
    }

    /// <summary>Call it when the turn arrives.</summary>
    public void KeepReceived()
    {
        var isWhole = request is { RequiresHistoryStreaming: false, NewEvents: [{ OrchestratorStarted: not null }, ..] };
        if (Live is null && !Earlier.SeparatesTurnAfterDecision && isWhole && request.CalculateSize() <= MaxBytesOfReceived)
        {
            _received = request.Clone();
        }
    }

    /// <summary>
    /// The request before any interceptor has changed it; null if no turn can run early after this one. It is given out once: a response
    /// that is sent again decides again, and must not get the late response of the run on its first result.
    /// </summary>
    public P.OrchestratorRequest? TakeReceived() => Interlocked.Exchange(ref _received, null);

    private static Dictionary<int, P.HistoryEvent> NoteCalls(Dictionary<int, P.HistoryEvent> calls, IEnumerable<P.HistoryEvent> events)
    {
        foreach (var call in events.Where(each => each.TaskScheduled is not null || each.SubOrchestrationInstanceCreated is not null))
        {
            calls[call.EventId] = call;
        }

        return calls;
    }
}
