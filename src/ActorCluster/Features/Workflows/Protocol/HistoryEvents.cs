using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Workflows.Protocol.ProtocolValues;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Converts histories and leased items to the protocol.</summary>
internal static class HistoryEvents
{
    /// <summary>The rules suspend and rewind by themselves. A worker that saw those events would do it again.</summary>
    public static IEnumerable<P.HistoryEvent> ForWorker(IEnumerable<WorkflowEvent> events, P.OrchestrationInstance instance) =>
        events.Where(each => each.Kind is not (Kind.Suspended or Kind.Resumed or Kind.Rewound or Kind.LookDue))
            .Select(each => ToWire(each, instance));

    public static P.WorkItem ToWire(LeasedItem item)
    {
        var instance = new P.OrchestrationInstance { InstanceId = item.Id, ExecutionId = item.ExecutionId };
        var wire = new P.WorkItem { CompletionToken = item.Token.ToString() };
        switch (item.Kind)
        {
            case WorkKind.Turn:
                wire.OrchestratorRequest = TurnOf(item, instance);
                if (item.New.Any(Cancellation.IsEarlierNotice))
                {
                    wire.OrchestratorRequest.Properties[WorkerProtocol.EarlierCancel] = new() { BoolValue = true };
                }

                if (item.New.Any(StateWaits.IsLookDue))
                {
                    var steps = item.New.Where(StateWaits.IsLookDue).Select(each => Value.ForNumber(each.TaskId));
                    wire.OrchestratorRequest.Properties[WorkerProtocol.DueLooks] = Value.ForList([.. steps]);
                    wire.OrchestratorRequest.Properties[WorkerProtocol.SeenVersions] = SeenVersionsOf(item);
                }

                break;
            case WorkKind.Activity:
                var action = item.New[0];
                wire.ActivityRequest = new()
                {
                    Name = action.Name,
                    Version = action.Version,
                    Input = action.Data,
                    OrchestrationInstance = instance,
                    TaskId = action.TaskId,
                    ParentTraceContext = ProtocolValues.ToWire(action.Trace),
                    Tags = { ProtocolValues.ToWire(action.Tags) },
                };
                break;
            default:
                wire.EntityRequestV2 = new()
                {
                    InstanceId = item.Id,
                    EntityState = item.EntityState,
                    OperationRequests = { item.New.Select(each => ToWire(each with { CarrierName = null, Target = null }, instance)) },
                };
                break;
        }

        if (item.Defaults != 0)
        {
            wire.OrchestratorRequest?.Properties[WorkerProtocol.Defaults] = new() { NumberValue = item.Defaults };
            wire.ActivityRequest?.Tags[WorkerProtocol.Defaults] = $"{item.Defaults}";
        }

        return wire;
    }

    public static P.HistoryEvent ToWire(WorkflowEvent item, P.OrchestrationInstance instance)
    {
        var wire = (item.CarrierName is null ? null : CarriedMessages.ToWire(item))
            ?? OfLifecycle(item, instance) ?? OfTask(item) ?? OfEntity(item);
        (wire.EventId, wire.Timestamp) = (item.IsAction ? item.TaskId : WorkflowEvent.NoTask, TimeOf(item.AtUnixMs));
        return wire;
    }

    /// <summary>A wait has two requests if its deadline has passed meanwhile. Only one of them can list other waits.</summary>
    private static Value SeenVersionsOf(LeasedItem turn)
    {
        var byWait = new Struct();
        var requests = turn.New.Where(each => StateWaits.IsLookDue(each) && each.Data is not null);
        foreach (var request in requests.OrderBy(each => each.Tags is not null))
        {
            byWait.Fields[$"{request.TaskId}"] = Value.ForString(request.Data);
        }

        return Value.ForStruct(byWait);
    }

    private static P.OrchestratorRequest TurnOf(LeasedItem item, P.OrchestrationInstance instance) => new()
    {
        InstanceId = item.Id,
        ExecutionId = item.ExecutionId,
        PastEvents = { ForWorker(item.Past ?? [], instance) },
        NewEvents = { ForWorker(item.New, instance) },
        RequiresHistoryStreaming = item.Past is null,

        // The parameters tell the worker that entities are supported. Messages are never reordered.
        EntityParameters = new() { EntityMessageReorderWindow = new() },
        OrchestrationTraceContext = item.TraceSpan is { } span ? new() { SpanID = span.Data, SpanStartTime = TimeOf(span.AtUnixMs) } : null,
    };

    private static P.HistoryEvent? OfLifecycle(WorkflowEvent item, P.OrchestrationInstance instance) => item.Kind switch
    {
        Kind.TurnStarted => new() { OrchestratorStarted = new() },
        Kind.Started => new() { ExecutionStarted = StartOf(item, instance) },
        Kind.Ended => new()
        {
            ExecutionCompleted = new()
            {
                OrchestrationStatus = ProtocolValues.ToWire(item.Status),
                Result = item.Data,
                FailureDetails = ProtocolValues.ToWire(item.Failure),
            },
        },
        Kind.Terminated => new() { ExecutionTerminated = new() { Input = item.Data } },
        Kind.Suspended => new() { ExecutionSuspended = new() { Input = item.Data } },
        Kind.Resumed => new() { ExecutionResumed = new() { Input = item.Data } },
        Kind.Rewound => new() { ExecutionRewound = new() { Reason = item.Data } },
        Kind.EventSent => new() { EventSent = new() { InstanceId = item.Target, Name = item.Name, Input = item.Data } },
        Kind.EventRaised => new() { EventRaised = new() { Name = item.Name, Input = item.Data } },
        _ => null,
    };

    private static P.ExecutionStartedEvent StartOf(WorkflowEvent item, P.OrchestrationInstance instance) => new()
    {
        Name = item.Name,
        Version = item.Version,
        Input = item.Data,
        OrchestrationInstance = instance,
        ParentInstance = item.Sender is not { } parent ? null : new()
        {
            TaskScheduledId = parent.TaskId,
            Name = parent.Name,
            Version = parent.Version,
            OrchestrationInstance = new() { InstanceId = parent.Id, ExecutionId = parent.ExecutionId },
        },
        ScheduledStartTimestamp = OptionalTimeOf(item.DueUnixMs),
        ParentTraceContext = ProtocolValues.ToWire(item.Trace),
        Tags = { ProtocolValues.ToWire(item.Tags) },
    };

    private static P.HistoryEvent? OfTask(WorkflowEvent item)
    {
        var (task, trace, failure) = (item.TaskId, ProtocolValues.ToWire(item.Trace), ProtocolValues.ToWire(item.Failure));
        return item.Kind switch
        {
            Kind.ActivityScheduled => new()
            {
                TaskScheduled = new()
                {
                    Name = NamedCommits.NameOf(item),
                    Version = item.Version,
                    Input = item.Data,
                    ParentTraceContext = trace,
                    Tags = { ProtocolValues.ToWire(item.Tags) },
                },
            },
            Kind.ChildStarted => new()
            {
                SubOrchestrationInstanceCreated = new()
                {
                    InstanceId = item.Target,
                    Name = item.Name,
                    Version = item.Version,
                    Input = item.Data,
                    ParentTraceContext = trace,
                    Tags = { ProtocolValues.ToWire(item.Tags) },
                },
            },
            Kind.ActivityCompleted => new() { TaskCompleted = new() { TaskScheduledId = task, Result = item.Data } },
            Kind.ActivityFailed => new() { TaskFailed = new() { TaskScheduledId = task, FailureDetails = failure } },
            Kind.ChildCompleted => new() { SubOrchestrationInstanceCompleted = new() { TaskScheduledId = task, Result = item.Data } },
            Kind.ChildFailed => new() { SubOrchestrationInstanceFailed = new() { TaskScheduledId = task, FailureDetails = failure } },
            Kind.TimerCreated => new() { TimerCreated = new() { FireAt = TimeOf(item.DueUnixMs) } },
            Kind.TimerFired => new() { TimerFired = new() { TimerId = task, FireAt = TimeOf(item.DueUnixMs) } },
            _ => null,
        };
    }

    private static P.HistoryEvent OfEntity(WorkflowEvent item)
    {
        var (request, due) = (item.RequestId ?? "", OptionalTimeOf(item.DueUnixMs));
        return item.Kind switch
        {
            Kind.EntitySignaled => new()
            {
                EntityOperationSignaled = new()
                {
                    RequestId = request,
                    Operation = item.Name,
                    Input = item.Data,
                    ScheduledTime = due,
                    TargetInstanceId = item.Target,
                },
            },
            Kind.EntityCalled => new()
            {
                EntityOperationCalled = new()
                {
                    RequestId = request,
                    Operation = item.Name,
                    Input = item.Data,
                    ScheduledTime = due,
                    TargetInstanceId = item.Target,
                    ParentInstanceId = item.Sender?.Id,
                    ParentExecutionId = item.Sender?.ExecutionId,
                },
            },
            Kind.EntityCompleted => new() { EntityOperationCompleted = new() { RequestId = request, Output = item.Data } },
            Kind.EntityFailed =>
                new() { EntityOperationFailed = new() { RequestId = request, FailureDetails = ProtocolValues.ToWire(item.Failure) } },
            Kind.LockRequested => new() { EntityLockRequested = new() { CriticalSectionId = request, LockSet = { item.LockSet } } },
            Kind.LockGranted => new() { EntityLockGranted = new() { CriticalSectionId = request } },
            Kind.LockReleased => new() { EntityUnlockSent = new() { CriticalSectionId = request, TargetInstanceId = item.Target } },
            _ => throw new ArgumentOutOfRangeException(nameof(item), item.Kind, "no history has such an event"),
        };
    }
}
