using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Steps;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Items;

/// <summary>An orchestrator's exception, and whether an event of this turn has caused it.</summary>
internal sealed record ThrownByCode(Exception Exception, bool IsNew);

/// <summary>One turn. Its code and the worker's interceptors share this, one after the other.</summary>
internal sealed class RunningTurn(string token, P.OrchestratorRequest request)
    : HeldItem(token, (int?)request.Properties.GetValueOrDefault(WorkerProtocol.Defaults)?.NumberValue ?? 0)
{
    public static new RunningTurn? Current => HeldItem.Current as RunningTurn;

    /// <summary>It has no past events if the SDK fetches them. A node sends those of a canceled instance, or one with new defaults.</summary>
    public P.OrchestratorRequest Request => request;

    public string InstanceId => request.InstanceId;

    public string? ExecutionId { get; } = request.ExecutionId;

    /// <summary>The start with the instance's own input. Null until it has passed the application's interceptors.</summary>
    public P.ExecutionStartedEvent? Start { get; set; }

    /// <summary>A plain SDK that has read the notice has not sent it back. The history then needs that SDK's rules.</summary>
    public bool IsCanceled { get; } = request.NewEvents.Any(each => each.EventRaised?.Name == CanceledRun.NoticeEvent)
        || request.PastEvents.Any(each => each.EventSent?.Name == CanceledRun.NoticeEvent);

    public TurnSteps Steps { get; } = new();

    /// <summary>Null until the code runs.</summary>
    public DataConverter? Converter { get; set; }

    /// <summary>Null without the new defaults, and until the code runs.</summary>
    public TurnWatch? Watch { get; set; }

    public ThrownByCode? Thrown { get; set; }

    /// <summary>A response may be sent in chunks, or again.</summary>
    public bool IsFailureLogged { get; set; }
}
