namespace ActorCluster.Core.Workflows;

/// <summary>The numbers are stored.</summary>
internal enum WorkflowStatus : byte
{
    Pending,
    Running,
    Suspended,
    Completed,
    Failed,
    Terminated,
}

[Flags]
internal enum WorkflowStatuses : byte
{
    None = 0,
    Pending = 1,
    Running = 2,
    Suspended = 4,
    Completed = 8,
    Failed = 16,
    Terminated = 32,
    Ended = Completed | Failed | Terminated,
    All = Pending | Running | Suspended | Ended,
}

internal static class WorkflowStatusExtensions
{
    public static bool IsEnded(this WorkflowStatus status) => WorkflowStatuses.Ended.Has(status);

    public static WorkflowStatuses AsSet(this WorkflowStatus status) => (WorkflowStatuses)(1 << (int)status);

    public static bool Has(this WorkflowStatuses statuses, WorkflowStatus status) => (statuses & status.AsSet()) != 0;

    public static string Text(this WorkflowStatus status) => status.ToString().ToLowerInvariant();
}
