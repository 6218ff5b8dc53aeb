namespace ActorCluster.Workflows.Canceling;

/// <summary>Names one throw of a <see cref="WorkflowCanceledException"/>, in the same way in each replay.</summary>
/// <param name="Wait">The number of the interrupted wait; 0 if the exception has another origin.</param>
/// <param name="Throws">How often that wait's exception, and those of the steps refused after it, have been thrown.</param>
internal readonly record struct ThrowPoint(int Wait, int Throws);

/// <summary>The cancellation that has last reached a method.</summary>
internal sealed record Unwinding(WorkflowCanceledException Exception, ThrowPoint Point)
{
    public bool IsRethrown => Exception.LastThrow != Point;
}
