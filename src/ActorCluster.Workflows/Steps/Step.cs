using ActorCluster.Workflows.Compensation;

namespace ActorCluster.Workflows.Steps;

/// <summary>One call of an activity, a commit or a child, with all its retries. The SDK gets this in place of the call's input.</summary>
/// <param name="input">The application's value, or one of ours that says what kind of step this is, such as a commit.</param>
/// <param name="scope">The part of a compensation scope whose code has made the call; null outside a scope.</param>
internal sealed class Step(StepInput input, ScopePart? scope)
{
    public StepInput Input => input;

    /// <summary>The latest attempt's tag, by which the cluster orders compensations behind their steps; null outside a scope.</summary>
    public (string Name, string Path)? ScopeTag { get; private set; }

    /// <summary>The tag can change between attempts, because a retry may begin while its scope compensates.</summary>
    public void BeginAttempt() => ScopeTag = scope is null ? null : (scope.Tag, scope.Scope.Path);
}
