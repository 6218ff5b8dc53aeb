using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>An orchestrator's exception, and whether an event of this turn has caused it.</summary>
internal sealed record ThrownByCode(Exception Exception, bool IsNew);

/// <summary>One turn, from its arrival until its response. Its code and the worker's interceptor share this.</summary>
/// <param name="request">The turn.</param>
/// <param name="start">Null if the SDK fetches the history. A node sends that of a canceled instance, or one with new defaults.</param>
internal sealed class RunningTurn(P.OrchestratorRequest request, P.ExecutionStartedEvent? start)
{
    public P.OrchestratorRequest Request => request;

    public P.ExecutionStartedEvent? Start => start;

    public string InstanceId { get; } = request.InstanceId;

    public bool HasNewDefaults { get; } = request.Properties.ContainsKey(WorkerProtocol.Defaults);

    /// <summary>A plain SDK that has read the notice has not sent it back. The history then needs that SDK's rules.</summary>
    public bool IsCanceled { get; } = request.NewEvents.Any(each => each.EventRaised?.Name == CanceledRun.NoticeEvent)
        || request.PastEvents.Any(each => each.EventSent?.Name == CanceledRun.NoticeEvent);

    /// <summary>Null without the new defaults, and until the code runs.</summary>
    public TurnWatch? Watch { get; set; }

    public ThrownByCode? Thrown { get; set; }
}

/// <summary>The turns that a host's workers hold. Thread-safe.</summary>
internal sealed class RunningTurns
{
    /// <summary>
    /// The SDK gives an orchestrator no token. But its context returns the very string that the history's start has as its instance ID,
    /// and this table compares keys by reference.
    /// </summary>
    private static readonly ConditionalWeakTable<string, RunningTurn> ByInstanceId = [];

    private readonly ConcurrentDictionary<string, RunningTurn> _byToken = [];

    /// <summary>Whether the instance began with the defaults of 0.10. False outside a worker of <c>AddWorkflows</c>.</summary>
    public static bool HasNewDefaults(TaskOrchestrationContext context) =>
        context.InstanceId is { } id && ByInstanceId.TryGetValue(id, out var turn) && turn.HasNewDefaults;

    /// <summary>The defaults that the instance began with; those of 0.9 outside a worker of <c>AddWorkflows</c>.</summary>
    public static NewDefaults DefaultsOf(TaskOrchestrationContext context) =>
        context.InstanceId is { } id && ByInstanceId.TryGetValue(id, out var turn) && turn.HasNewDefaults
            ? new((ReleaseDefaults)turn.Request.Properties[WorkerProtocol.Defaults].NumberValue)
            : new(ReleaseDefaults.V0_9);

    public void Add(string token, P.OrchestratorRequest request)
    {
        var events = request.PastEvents.Any(IsStart) ? request.PastEvents : request.NewEvents;
        var first = events.FirstOrDefault(IsStart);
        var own = first?.Clone();
        var turn = new RunningTurn(request, own?.ExecutionStarted);
        if (own?.ExecutionStarted.OrchestrationInstance is { } instance)
        {
            events[events.IndexOf(first!)] = own;
            instance.InstanceId = new string(instance.InstanceId.AsSpan());
            ByInstanceId.AddOrUpdate(instance.InstanceId, turn);
        }

        _byToken[token] = turn;
    }

    /// <summary>If the history was fetched, or an interceptor has copied the string, a turn of an equal ID counts.</summary>
    public RunningTurn? Find(TaskOrchestrationContext sdk)
    {
        var id = sdk.InstanceId;
        if (!ByInstanceId.TryGetValue(id, out var turn) && _byToken.Values.FirstOrDefault(each => each.InstanceId == id) is { } equal)
        {
            ByInstanceId.AddOrUpdate(id, equal);
            return equal;
        }

        return turn;
    }

    public RunningTurn? Remove(string token) => _byToken.TryRemove(token, out var turn) ? turn : null;

    private static bool IsStart(P.HistoryEvent item) => item.ExecutionStarted is not null;
}
