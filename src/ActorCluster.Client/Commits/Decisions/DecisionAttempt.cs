using ActorCluster.Client.Values;

namespace ActorCluster.Client.Commits.Decisions;

/// <summary>How one attempt at a decision has ended. <see cref="DecisionRules.Judge"/> says what follows.</summary>
/// <param name="Code">One of <see cref="ErrorCodes"/>; null if the outcome holds.</param>
/// <param name="Cause">What the caller gets if there is no further attempt; null if the outcome holds.</param>
internal sealed record DecisionAttempt(string? Code, Exception? Cause)
{
    public static DecisionAttempt Done { get; } = new(Code: null, Cause: null);

    /// <summary>The condition of a conflict; null if the commit had none, so that no other writer can have come first.</summary>
    public FailedCondition? Condition { get; init; }

    /// <summary>Whether the client itself knows that the loaded state is no longer current.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>Whether a response was lost before this failure, so that the commit may be applied.</summary>
    public bool MayBeDone { get; init; }

    /// <summary>The application's code has thrown, on states that held together. The exception's own code does not count.</summary>
    public static DecisionAttempt Thrown(Exception thrown) => new(ErrorCodes.Refused, thrown);

    public static DecisionAttempt Outdated(string message) =>
        new(ErrorCodes.Conflict, new ActorClusterException(ErrorCodes.Conflict, message)) { IsOutdated = true };

    /// <summary>A call to the cluster has failed.</summary>
    public static DecisionAttempt Of(ActorClusterException failure) =>
        new(failure.Code, failure) { Condition = failure.Condition, MayBeDone = failure.FollowsLostResponse };
}
