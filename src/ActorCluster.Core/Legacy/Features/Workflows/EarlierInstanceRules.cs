namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>
/// The nodes' part of the rules under which a workflow's execution has begun. Workers of releases up to 0.11 could choose 0, 10 or 11, and
/// the execution keeps that number. All properties are false for 11, which every later worker gives.
/// </summary>
/// <param name="defaults">See <see cref="Core.Workflows.Rows.Instance.Defaults"/>.</param>
internal readonly struct EarlierInstanceRules(int defaults)
{
    private const int Guarded = 10;
    private const int Declared = 11;

    /// <summary>A cancel leaves no problem for refused steps, or for work that has completed without cleanup.</summary>
    public bool OverlooksUncleanCancels => defaults < Guarded;

    /// <summary>A cancel does not interrupt a parked step.</summary>
    public bool KeepsParkedStepsAtCancel => defaults < Guarded;

    /// <summary>The setting <c>keep-ended</c> purges a failure that no operator has dismissed.</summary>
    public bool PurgesOpenFailures => defaults < Guarded;

    /// <summary>The message IDs of its commits do not depend on its space. A restore must repeat those that readers have seen.</summary>
    public bool OmitsSpaceFromIds => defaults < Guarded;

    /// <summary>Its worker does not search the history for unreadable signals.</summary>
    public bool HasUnwatchedCode => defaults < Guarded;

    /// <summary>A child's failure never becomes a problem while its parent runs or after that has completed.</summary>
    public bool OverlooksFailedChildren => defaults < Declared;

    /// <summary>A conflict does not name its condition. The worker retries by other rules if one is named.</summary>
    public bool OmitsFailedConditions => defaults < Declared;

    /// <summary>It keeps its version when it continues as new.</summary>
    public bool KeepsVersion => defaults < Declared;
}
