using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Converts times, statuses, failures and descriptions between the protocol and the rules.</summary>
internal static class ProtocolValues
{
    private const long MaxUnixMs = 253_402_300_799_999;
    private const int NanosPerMs = 1_000_000;

    public static Timestamp TimeOf(long unixMs) => new() { Seconds = unixMs / 1000, Nanos = (int)(unixMs % 1000) * NanosPerMs };

    public static Timestamp? OptionalTimeOf(long unixMs) => unixMs == 0 ? null : TimeOf(unixMs);

    public static long? UnixMsOf(Timestamp? time) => time is null ? null : UnixMsOf(time, addedNanos: 0);

    /// <summary>Rounds up, so that nothing happens before its time. 0 for no time.</summary>
    public static long DueOf(Timestamp? time) => time is null ? 0 : UnixMsOf(time, NanosPerMs - 1);

    public static P.OrchestrationStatus ToWire(WorkflowStatus status) => status switch
    {
        WorkflowStatus.Pending => P.OrchestrationStatus.Pending,
        WorkflowStatus.Running => P.OrchestrationStatus.Running,
        WorkflowStatus.Suspended => P.OrchestrationStatus.Suspended,
        WorkflowStatus.Completed => P.OrchestrationStatus.Completed,
        WorkflowStatus.Failed => P.OrchestrationStatus.Failed,
        _ => P.OrchestrationStatus.Terminated,
    };

    /// <summary>No instance is ever canceled or shown as continued, so these statuses match none.</summary>
    public static WorkflowStatuses ToCore(ICollection<P.OrchestrationStatus> statuses) => System.Enum.GetValues<WorkflowStatus>()
        .Where(status => statuses.Contains(ToWire(status))).Aggregate(WorkflowStatuses.None, (all, status) => all | status.AsSet());

    /// <summary>An empty filter matches all.</summary>
    public static WorkflowStatuses FilterOf(ICollection<P.OrchestrationStatus> statuses) =>
        statuses.Count == 0 ? WorkflowStatuses.All : ToCore(statuses);

    public static WorkflowFailure? ToCore(P.TaskFailureDetails? wire) => wire is null ? null : new(wire.ErrorType, wire.ErrorMessage)
    {
        StackTrace = wire.StackTrace,
        IsNonRetriable = wire.IsNonRetriable,
        Details = new P.TaskFailureDetails { InnerFailure = wire.InnerFailure, Properties = { wire.Properties } }.ToByteArray(),
    };

    /// <summary>The failure that a worker has asked for. The code sees no tags, so a refusal's base classes become a property.</summary>
    public static WorkflowFailure FailureOfStep(P.ScheduleTaskAction step, string type, string message)
    {
        var details = new P.TaskFailureDetails();
        if (step.Tags.TryGetValue(WorkerProtocol.BaseClasses, out var classes))
        {
            details.Properties[WorkerProtocol.BaseClasses] = Value.ForString(classes);
        }

        return WorkflowFailure.Permanent(type, message) with { Details = details.ToByteArray() };
    }

    public static P.TaskFailureDetails? ToWire(WorkflowFailure? failure)
    {
        if (failure is null)
        {
            return null;
        }

        var wire = P.TaskFailureDetails.Parser.ParseFrom(failure.Details.Span);
        (wire.ErrorType, wire.ErrorMessage) = (failure.Type, failure.Message);
        (wire.StackTrace, wire.IsNonRetriable) = (failure.StackTrace, failure.IsNonRetriable);
        return wire;
    }

    public static WorkflowTrace? ToCore(P.TraceContext? wire) =>
        wire is { TraceParent.Length: > 0 } ? new(wire.TraceParent, wire.TraceState) : null;

    public static P.TraceContext? ToWire(WorkflowTrace? trace) =>
        trace is null ? null : new() { TraceParent = trace.Parent, TraceState = trace.State };

    public static IReadOnlyDictionary<string, string>? TagsOf(IReadOnlyDictionary<string, string> wire) => wire.Count == 0 ? null : wire;

    public static IDictionary<string, string> ToWire(IReadOnlyDictionary<string, string>? tags) =>
        tags is null ? System.Collections.ObjectModel.ReadOnlyDictionary<string, string>.Empty : new Dictionary<string, string>(tags);

    public static P.OrchestrationState ToWire(WorkflowInfo info) => new()
    {
        InstanceId = info.Id,
        Name = info.Name,
        Version = info.Version,
        ExecutionId = info.ExecutionId,
        OrchestrationStatus = ToWire(info.Status),
        ScheduledStartTimestamp = OptionalTimeOf(info.StartAtUnixMs),
        CreatedTimestamp = TimeOf(info.CreatedUnixMs),
        LastUpdatedTimestamp = TimeOf(info.UpdatedUnixMs),
        CompletedTimestamp = OptionalTimeOf(info.EndedUnixMs),
        Input = info.Input,
        Output = info.Output,
        CustomStatus = info.CustomStatus,
        FailureDetails = ToWire(info.Failure),
        ParentInstanceId = info.ParentId,
        Tags = { ToWire(info.Tags) },
    };

    public static P.EntityMetadata ToWire(EntityInfo info) => new()
    {
        InstanceId = info.Id,
        LastModifiedTime = TimeOf(info.UpdatedUnixMs),
        BacklogQueueSize = (int)Math.Min(info.Backlog, int.MaxValue),
        LockedBy = info.LockedBy,
        SerializedState = info.State,
    };

    private static long UnixMsOf(Timestamp time, long addedNanos) =>
        Math.Clamp((Math.Clamp(time.Seconds, -1, MaxUnixMs) * 1000) + ((time.Nanos + addedNanos) / NanosPerMs), 0, MaxUnixMs);
}
