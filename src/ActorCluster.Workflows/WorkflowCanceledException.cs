using ActorCluster.Workflows.Canceling;

namespace ActorCluster.Workflows;

/// <summary>
/// Thrown in an orchestrator, wherever it waits, when its instance is canceled. Clean up in <c>finally</c>, or in a <c>catch</c> that
/// rethrows. If the code swallows the exception, its next step throws it again.
/// </summary>
/// <remarks>
/// It is no <see cref="Microsoft.DurableTask.TaskFailedException"/> and no <see cref="OperationCanceledException"/>, so code that
/// tolerates a failed step or an event's timeout does not go on.
/// </remarks>
public sealed class WorkflowCanceledException : Exception
{
    /// <summary>Creates the exception, for example for a unit test of an orchestrator.</summary>
    public WorkflowCanceledException()
        : base("the workflow instance was canceled")
    {
    }

    internal WorkflowCanceledException(string message)
        : base(message)
    {
    }

    internal ThrowPoint LastThrow { get; set; }
}
