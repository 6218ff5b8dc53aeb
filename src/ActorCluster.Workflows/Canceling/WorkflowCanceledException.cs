namespace ActorCluster.Workflows;

/// <summary>
/// Thrown once by each wait that is open when an orchestrator's instance is canceled. A <c>catch</c> or <c>finally</c> can then clean up
/// with <see cref="WorkflowExtensions.CleanUpAsync"/>. Any other step is parked. Inside a canceled
/// <see cref="WorkflowExtensions.WithCompensationAsync{T}"/>, each further step throws it again.
/// </summary>
/// <remarks>
/// It is no <see cref="Microsoft.DurableTask.TaskFailedException"/> and no <see cref="OperationCanceledException"/>, so code that tolerates
/// a failed step or an event's timeout does not go on.
/// </remarks>
public sealed class WorkflowCanceledException : Exception
{
    internal const string DefaultMessage = "the workflow instance was canceled";

    /// <summary>Creates the exception, for example for a unit test of an orchestrator.</summary>
    public WorkflowCanceledException()
        : base(DefaultMessage)
    {
    }

    internal WorkflowCanceledException(Exception wrapper)
        : base(wrapper.Message, wrapper)
    {
    }
}
