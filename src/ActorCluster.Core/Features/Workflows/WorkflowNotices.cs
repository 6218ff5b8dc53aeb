namespace ActorCluster.Core.Workflows;

/// <summary>What the rules tell each node after a batch. A notice only wakes its reader, which then reads the state.</summary>
internal abstract record WorkflowNotice;

/// <summary>An instance has changed. The status is null after a purge.</summary>
internal sealed record WorkflowChanged(string Id, string Name, WorkflowStatus? Status) : WorkflowNotice;

/// <summary>No code of an instance or an entity will get a signal. The leader logs that.</summary>
internal sealed record SignalDropped(string Id, string Signal, string Cause) : WorkflowNotice;

/// <summary>A worker has new leases, or is no longer registered.</summary>
internal sealed record WorkerChanged(long Worker) : WorkflowNotice;

/// <summary>A timer or a worker needs attention at this time.</summary>
internal sealed record WorkflowsDue(long UnixMs) : WorkflowNotice;

/// <summary>A circuit of one of this node's workers is new or has moved, or has a result that may move it.</summary>
internal sealed record CircuitsChanged(string Node) : WorkflowNotice;
