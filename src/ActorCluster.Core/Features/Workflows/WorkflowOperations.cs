using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>Each operation looks at the state again when it is applied, so any of them can share an entry.</summary>
internal abstract record WorkflowOperation : RuleOperation
{
    public override Rejection? Check(RuleContext context) => null;

    public sealed override OperationResult Apply(RuleContext context)
    {
        var workflows = context.Open<WorkflowStore>();
        if (workflows.IsInStepCommit)
        {
            return new WorkflowOutcome(Change(workflows));
        }

        workflows.Outages.ExtendTimeouts();
        var changed = Change(workflows);
        workflows.Flush();
        return new WorkflowOutcome(changed);
    }

    /// <summary>The start or the signal with which the operation's commit is linked; null if it has made none.</summary>
    public InstancePart? PartOf(OperationResult result) => this switch
    {
        _ when result is WorkflowOutcome { Changed: 0 } => null,
        StartWorkflow start => new(InstanceRole.Started, start.Id),
        StartAnew anew => new(InstanceRole.Started, anew.Start.Id),
        RaiseWorkflowEvent raise => new(InstanceRole.Signaled, raise.Id, raise.Name),
        _ => null,
    };

    protected static Rejection? RequireInstance(RuleContext context, string id) =>
        WorkflowRows.Instance(context.Store, id) is null ? WorkflowNames.NotFound(id) : null;

    /// <summary>A step's commit also sees the instances that its entry has changed, and has yet to write.</summary>
    protected static Instance? FindInstance(RuleContext context, string id) =>
        context.Open<WorkflowStore>() is { IsInStepCommit: true } workflows
            ? workflows.Instances.Find(id)
            : WorkflowRows.Instance(context.Store, id);

    protected static Rejection Conflict(string id, string problem) => new(RejectionReason.Conflict, $"workflow instance '{id}' {problem}");

    protected abstract int Change(WorkflowStore workflows);
}

/// <param name="Changed">How many instances or items the operation has changed.</param>
internal sealed record WorkflowOutcome(int Changed) : LocalResult;

internal sealed record StartWorkflow(string Id, string Name, string? Input) : WorkflowOperation, ICommitWrite
{
    /// <summary>Null or empty for the <see cref="CurrentVersion"/>.</summary>
    public string? Version { get; init; }

    /// <summary>Whether <see cref="Version"/> counts only if the workers declare no versions, as for a restart.</summary>
    public bool PrefersCurrentVersion { get; init; }

    public long StartAtUnixMs { get; init; }

    public IReadOnlyDictionary<string, string>? Tags { get; init; }

    public WorkflowTrace? Trace { get; init; }

    /// <summary>The statuses in which an instance with the same ID is replaced. One that has not ended is terminated first.</summary>
    public WorkflowStatuses Replaces { get; init; } = WorkflowStatuses.Ended;

    /// <summary>Whether an instance that may not be replaced makes the operation do nothing, instead of being a conflict.</summary>
    public bool KeepsExisting { get; init; }

    /// <summary>The caller's task hub; empty for none. Workers of other named hubs get none of the instance's work.</summary>
    public string Hub { get; init; } = "";

    public override string? Subject => KeepsExisting ? null : $"workflow instance '{Id}'";

    public WorkflowEvent ToEvent() => new(WorkflowEventKind.Started)
    {
        Name = Name,
        Version = Version,
        Data = Input,
        DueUnixMs = StartAtUnixMs,
        Tags = Tags,
        Trace = Trace,
    };

    public void Describe(RecordWriter effects)
    {
        effects.Octet(5);
        effects.Number((long)StableId.Of([Id, Name, Version ?? "", Input ?? ""]));
    }

    public override Rejection? Check(RuleContext context) =>
        WorkflowNames.CheckId(Id) ?? WorkflowNames.CheckName("workflow's name", Name) ?? WorkflowNames.CheckVersion(Version)
        ?? (!KeepsExisting && FindInstance(context, Id) is { Status: var status } && !Replaces.Has(status)
            ? Conflict(Id, $"exists already, and is {status.Text()}")
            : null);

    protected override int Change(WorkflowStore workflows) =>
        workflows.Lifecycle.Start(Id, ToEvent(), Hub, Replaces, PrefersCurrentVersion) ? 1 : 0;
}

/// <summary>A commit's start, which replaces an instance of the same workflow if that has ended without a problem.</summary>
internal sealed record StartAnew(StartWorkflow Start) : WorkflowOperation, ICommitWrite
{
    public override string? Subject => Start.Subject;

    public void Describe(RecordWriter effects) => Start.Describe(effects);

    public override Rejection? Check(RuleContext context) =>
        (Start with { KeepsExisting = true }).Check(context) ?? FindInstance(context, Start.Id) switch
        {
            null => null,
            var other when !other.Name.Equals(Start.Name, StringComparison.OrdinalIgnoreCase) =>
                Conflict(Start.Id, "belongs to another workflow"),
            { Cancel: not CancelStage.None } canceled when !canceled.Status.IsEnded() =>
                Conflict(Start.Id, "is being canceled: try again when it has ended"),
            var earlier => InstanceRemoval.ObstacleOf(context.Store, earlier) is { } obstacle
                ? Conflict(Start.Id, $"exists already, and {obstacle}")
                : null,
        };

    protected override int Change(WorkflowStore workflows) => workflows.Lifecycle.Start(Start.Id, Start.ToEvent(), Start.Hub) ? 1 : 0;
}

internal sealed record RaiseWorkflowEvent(string Id, string Name, string? Input) : WorkflowOperation, ICommitWrite
{
    /// <summary>Whether the event is dropped if the instance is missing or has ended.</summary>
    public bool IsOptional { get; init; }

    public void Describe(RecordWriter effects)
    {
        effects.Octet(6);
        effects.Number((long)StableId.Of([Id, Name, Input ?? ""]));
    }

    public override Rejection? Check(RuleContext context) => WorkflowNames.CheckName("event's name", Name)
        ?? (IsOptional ? null : FindInstance(context, Id) switch
        {
            null => WorkflowNames.NotFound(Id),
            { Status: var status } when status.IsEnded() => Conflict(Id, $"has ended as {status.Text()}, and takes no events"),
            _ => null,
        });

    protected override int Change(WorkflowStore workflows) => workflows.Inboxes.Raise(Id, Name, Input) ? 1 : 0;
}

/// <summary>Raises an event, and first starts its instance if that is missing or has ended. The outcome counts the start.</summary>
internal sealed record StartOrSignal(string EventName, string? EventData, StartWorkflow Start) : WorkflowOperation
{
    public override Rejection? Check(RuleContext context) => WorkflowNames.CheckName("event's name", EventName)
        ?? (Start with { KeepsExisting = true }).Check(context)
        ?? WorkflowRows.Instance(context.Store, Start.Id) switch
        {
            { } other when !other.Name.Equals(Start.Name, StringComparison.OrdinalIgnoreCase) =>
                Conflict(Start.Id, "belongs to another workflow"),
            { Cancel: not CancelStage.None } canceled when !canceled.Status.IsEnded() =>
                Conflict(Start.Id, "is being canceled, and would not read the event: try again when it has ended"),
            _ => null,
        };

    protected override int Change(WorkflowStore workflows)
    {
        var isStarted = workflows.Lifecycle.Start(Start.Id, Start.ToEvent(), Start.Hub);
        workflows.Inboxes.Raise(Start.Id, EventName, EventData);
        return isStarted ? 1 : 0;
    }
}

internal sealed record TerminateWorkflow(string Id, string? Output) : WorkflowOperation
{
    public bool IsRecursive { get; init; }

    public override Rejection? Check(RuleContext context) => RequireInstance(context, Id);

    protected override int Change(WorkflowStore workflows) => workflows.Lifecycle.Terminate(Id, Output, IsRecursive);
}

internal sealed record SuspendWorkflow(string Id, string? Reason) : WorkflowOperation
{
    public override Rejection? Check(RuleContext context) => RequireInstance(context, Id);

    protected override int Change(WorkflowStore workflows) => workflows.Lifecycle.SetSuspended(Id, isSuspended: true, Reason) ? 1 : 0;
}

internal sealed record ResumeWorkflow(string Id, string? Reason) : WorkflowOperation
{
    public override Rejection? Check(RuleContext context) => RequireInstance(context, Id);

    protected override int Change(WorkflowStore workflows) => workflows.Lifecycle.SetSuspended(Id, isSuspended: false, Reason) ? 1 : 0;
}

internal sealed record RewindWorkflow(string Id, string? Reason) : WorkflowOperation
{
    public override Rejection? Check(RuleContext context) => WorkflowRows.Instance(context.Store, Id) is not { } instance
        ? WorkflowNames.NotFound(Id)
        : context.Open<WorkflowStore>().NewRewind().ObstacleOf(instance) is { } obstacle ? Conflict(Id, obstacle) : null;

    protected override int Change(WorkflowStore workflows) => workflows.NewRewind(Reason).Apply(Id);
}

internal sealed record PurgeWorkflow(string Id) : WorkflowOperation
{
    public bool IsRecursive { get; init; }

    /// <summary>Whether an instance that has not ended is left alone, instead of being a conflict.</summary>
    public bool IsOptional { get; init; }

    /// <summary>If set, only this execution is purged, and not one that has taken its ID meanwhile.</summary>
    public string? ExecutionId { get; init; }

    public override Rejection? Check(RuleContext context) =>
        !IsOptional && WorkflowRows.Instance(context.Store, Id) is { Status: var status } && !status.IsEnded()
            ? Conflict(Id, $"is {status.Text()}: terminate it before purging it")
            : null;

    protected override int Change(WorkflowStore workflows) =>
        ExecutionId is null || workflows.Instances.Find(Id)?.ExecutionId == ExecutionId ? workflows.Lifecycle.Purge(Id, IsRecursive) : 0;
}

internal sealed record SignalEntity(string Id, string Operation, string? Input) : WorkflowOperation
{
    public string RequestId { get; init; } = "";

    public long DueUnixMs { get; init; }

    /// <summary>The caller's task hub; empty for none.</summary>
    public string Hub { get; init; } = "";

    public override Rejection? Check(RuleContext context) =>
        WorkflowNames.CheckEntityId(Id) ?? WorkflowNames.CheckName("operation's name", Operation);

    public WorkflowEvent ToEvent() =>
        new(WorkflowEventKind.EntitySignaled) { Name = Operation, Data = Input, RequestId = RequestId, DueUnixMs = DueUnixMs };

    protected override int Change(WorkflowStore workflows)
    {
        workflows.Entities.Send(Id, ToEvent().InHub(Hub));
        return 1;
    }
}
