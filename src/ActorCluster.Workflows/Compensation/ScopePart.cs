namespace ActorCluster.Workflows.Compensation;

/// <summary>The steps of a scope, or its compensations. <see cref="Current"/> flows with the orchestrator's code.</summary>
internal sealed record ScopePart(CompensationScope Scope, bool IsCompensation)
{
    private static readonly AsyncLocal<ScopePart?> Ambient = new();

    public static ScopePart? Current { get => Ambient.Value; set => Ambient.Value = value; }

    /// <summary>Whether this is a compensation, or the steps of a scope inside one.</summary>
    public bool IsUndoing => IsCompensation || Scope.IsWithinCompensation;

    /// <summary>The tag for an activity that this part calls now.</summary>
    public string Tag => IsCompensation ? "actorcluster.undoes" : Scope.HasGivenUpSteps ? "actorcluster.too-late" : "actorcluster.scope";

    /// <summary>Steps that were left waiting may wake while their compensations run. They must have no further effect.</summary>
    public void ThrowIfCanceled()
    {
        if (!IsCompensation && Scope.IsCanceled)
        {
            throw OrchestratorState.CanceledException();
        }
    }
}
