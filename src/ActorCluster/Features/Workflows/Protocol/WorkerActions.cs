using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using static ActorCluster.Workflows.Protocol.ProtocolValues;
using Kind = ActorCluster.Core.Workflows.WorkflowEventKind;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Converts workers' responses to events. Each method throws <see cref="FormatException"/> for what it cannot convert.</summary>
internal static class WorkerActions
{
    public static List<WorkflowEvent> EventsOf(P.OrchestratorResponse response)
    {
        List<WorkflowEvent> events = [];
        foreach (var action in response.Actions)
        {
            events.Add(NamedCommits.ToCore(ToCore(action)) with { TaskId = action.Id });
            if (action.CompleteOrchestration?.CarryoverEvents is { Count: > 0 } carried)
            {
                events.AddRange(carried.Where(each => each.EventRaised is not null)
                    .Select(each => new WorkflowEvent(Kind.CarriedOver) { Name = each.EventRaised.Name, Data = each.EventRaised.Input }));
            }
        }

        // A worker that fails an instance without running its code sends no custom status.
        if (response.CustomStatus is not null || !events.Exists(each => each.Status == WorkflowStatus.Failed))
        {
            events.Add(new(Kind.CustomStatus) { Data = response.CustomStatus });
        }

        if (response.OrchestrationTraceContext is { SpanID.Length: > 0 and <= WorkflowNames.MaxLength } span)
        {
            events.Add(new(Kind.TraceSpan) { Data = span.SpanID, AtUnixMs = UnixMsOf(span.SpanStartTime) ?? 0 });
        }

        return events;
    }

    public static List<WorkflowEvent> EventsOf(P.ActivityResponse response) => response.FailureDetails is { } failure
        ? [new(Kind.ActivityFailed) { Failure = ProtocolValues.ToCore(failure) }]
        : [new(Kind.ActivityCompleted) { Data = response.Result }];

    public static List<WorkflowEvent> EventsOf(P.EntityBatchResult response) =>
    [
        .. response.Results.Select(result => result.Failure is { } failed
            ? new WorkflowEvent(Kind.EntityFailed) { Failure = ProtocolValues.ToCore(failed.FailureDetails ?? new()) }
            : new WorkflowEvent(Kind.EntityCompleted) { Data = result.Success?.Result }),
        .. response.Actions.Select(action => ToCore(action) with { TaskId = action.Id }),
        new(Kind.EntityState) { Data = response.EntityState },
    ];

    private static WorkflowEvent ToCore(P.OrchestratorAction action) => action switch
    {
        { ScheduleTask: { Name: WorkerProtocol.Look } look } when look.Tags.ContainsKey(WorkflowTags.Seen) => LookOf(look),
        { ScheduleTask: { } task } => new(Kind.ActivityScheduled)
        {
            Name = task.Name,
            Version = task.Version,
            Data = task.Input,
            Tags = TagsOf(task.Tags),
            Trace = ProtocolValues.ToCore(task.ParentTraceContext),
        },
        { CreateSubOrchestration: { } child } => new(Kind.ChildStarted)
        {
            Target = child.InstanceId,
            Name = child.Name,
            Version = child.Version,
            Data = child.Input,
            Tags = TagsOf(child.Tags),
            Trace = ProtocolValues.ToCore(child.ParentTraceContext),
        },
        { CreateTimer: { } timer } => new(Kind.TimerCreated) { DueUnixMs = DueOf(timer.FireAt) },
        { SendEvent: { Instance.InstanceId: ['@', ..] } carrier } => CarriedMessages.ToCore(carrier),
        { SendEvent: { } sent } => new(Kind.EventSent) { Target = sent.Instance?.InstanceId, Name = sent.Name, Data = sent.Data },
        { SendEntityMessage: { } message } => ToCore(message),
        { CompleteOrchestration: { } end } => ToCore(end),
        _ => throw new FormatException($"action {action.Id}: {action.OrchestratorActionTypeCase} is not supported"),
    };

    private static WorkflowEvent LookOf(P.ScheduleTaskAction wire)
    {
        var look = new WorkflowEvent(Kind.Looked) { Tags = TagsOf(wire.Tags) };
        if (look.SeenVersion() is null)
        {
            throw new FormatException($"the tag {WorkflowTags.Seen} must be the version of a stream");
        }

        return wire.Tags.TryGetValue(WorkerProtocol.LookError, out var type)
            ? look with { Failure = FailureOfStep(wire, type, wire.Input ?? "") }
            : look with { Data = wire.Input };
    }

    private static WorkflowEvent ToCore(P.CompleteOrchestrationAction end) => end.OrchestrationStatus switch
    {
        P.OrchestrationStatus.ContinuedAsNew =>
            new(Kind.Continued) { Data = end.Result, Version = end.NewVersion, Tags = TagsOf(end.Tags) },
        P.OrchestrationStatus.Completed => new(Kind.Ended) { Status = WorkflowStatus.Completed, Data = end.Result, Tags = KeptTagsOf(end) },
        P.OrchestrationStatus.Failed => new(Kind.Ended)
        {
            Status = WorkflowStatus.Failed,
            Data = end.Result,
            Failure = ProtocolValues.ToCore(end.FailureDetails),
            Tags = KeptTagsOf(end),
        },
        P.OrchestrationStatus.Terminated or P.OrchestrationStatus.Canceled =>
            new(Kind.Ended) { Status = WorkflowStatus.Terminated, Data = end.Result },
        _ => throw new FormatException($"a workflow cannot end as {end.OrchestrationStatus}"),
    };

    private static Dictionary<string, string>? KeptTagsOf(P.CompleteOrchestrationAction end)
    {
        var tags = DroppedSignals.Among(end.Tags);
        if (end.OrchestrationStatus == P.OrchestrationStatus.Failed && end.Tags.ContainsKey(WorkflowTags.Ordinary))
        {
            (tags ??= [])[WorkflowTags.Ordinary] = "true";
        }

        return tags;
    }

    private static WorkflowEvent ToCore(P.SendEntityMessageAction message) => message switch
    {
        { EntityOperationSignaled: { } signal } => new(Kind.EntitySignaled)
        {
            Target = signal.TargetInstanceId,
            RequestId = signal.RequestId,
            Name = signal.Operation,
            Data = signal.Input,
            DueUnixMs = DueOf(signal.ScheduledTime),
        },
        { EntityOperationCalled: { } call } => new(Kind.EntityCalled)
        {
            Target = call.TargetInstanceId,
            RequestId = call.RequestId,
            Name = call.Operation,
            Data = call.Input,
            DueUnixMs = DueOf(call.ScheduledTime),
        },
        { EntityLockRequested: { } request } =>
            new(Kind.LockRequested) { RequestId = request.CriticalSectionId, LockSet = request.LockSet },
        { EntityUnlockSent: { } release } =>
            new(Kind.LockReleased) { RequestId = release.CriticalSectionId, Target = release.TargetInstanceId },
        _ => throw new FormatException("a message for an entity is empty"),
    };

    private static WorkflowEvent ToCore(P.OperationAction action) => action switch
    {
        { SendSignal: { } signal } => new(Kind.EntitySignaled)
        {
            Target = signal.InstanceId,
            RequestId = Guid.NewGuid().ToString(),
            Name = signal.Name,
            Data = signal.Input,
            DueUnixMs = DueOf(signal.ScheduledTime),
        },
        { StartNewOrchestration: { } start } => new(Kind.ChildStarted)
        {
            Target = start.InstanceId is "" ? $"{Guid.CreateVersion7():N}" : start.InstanceId,
            Name = start.Name,
            Version = start.Version,
            Data = start.Input,
            DueUnixMs = DueOf(start.ScheduledTime),
            Trace = ProtocolValues.ToCore(start.ParentTraceContext),
        },
        _ => throw new FormatException($"action {action.Id} is empty"),
    };
}
