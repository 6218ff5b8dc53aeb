namespace ActorCluster.Client;

/// <summary>The cluster has refused a call or could not be reached. The message is the node's reason.</summary>
/// <param name="code">A stable word: see <see cref="Code"/>.</param>
/// <param name="message">What happened, and what to do.</param>
public class ActorClusterException(string code, string message) : Exception(message)
{
    /// <summary>A stable word that says what kind of failure it is, one of <see cref="ErrorCodes"/>. Later releases may have more.</summary>
    public string Code { get; } = code;

    /// <summary>The condition of a conflict; null if the node has named none.</summary>
    internal Values.FailedCondition? Condition { get; init; }

    /// <summary>Whether an earlier attempt at the same call may have been applied.</summary>
    internal bool FollowsLostResponse { get; init; }
}

/// <summary>
/// A write may have been done, may still be done, or neither: the node was lost before it answered. Read before you repeat the write.
/// </summary>
/// <param name="message">What happened.</param>
public sealed class OutcomeUnknownException(string message) : ActorClusterException(ErrorCodes.OutcomeUnknown, message);

/// <summary>The values of <see cref="ActorClusterException.Code"/>.</summary>
public static class ErrorCodes
{
    /// <summary>The request breaks a rule. Repeating it is no use.</summary>
    public const string Invalid = "invalid";

    /// <summary>Authentication is on, and the client has no credentials, or wrong ones.</summary>
    public const string Unauthenticated = "unauthenticated";

    /// <summary>The user's roles do not allow the request. The message names the permission.</summary>
    public const string PermissionDenied = "permission_denied";

    /// <summary>What the request names does not exist.</summary>
    public const string NotFound = "not_found";

    /// <summary>It exists already, or has changed meanwhile.</summary>
    public const string Conflict = "conflict";

    /// <summary>A decision has refused, in a workflow or in a web request. Nothing was done.</summary>
    public const string Refused = "refused";

    /// <summary>The revision is gone.</summary>
    public const string Compacted = "compacted";

    /// <summary>There is no such revision yet.</summary>
    public const string FutureRevision = "future_revision";

    /// <summary>A quota, or the limit on topics, groups or sagas, is reached. Nothing was done.</summary>
    public const string NoSpace = "no_space";

    /// <summary>The request has more bytes than a node takes.</summary>
    public const string TooLarge = "too_large";

    /// <summary>The cluster has had more requests than it can do. Nothing was done.</summary>
    public const string TooManyRequests = "too_many_requests";

    /// <summary>No node can be reached, or those that can have no majority. Nothing was done.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>The write may or may not be done: <see cref="OutcomeUnknownException"/>.</summary>
    public const string OutcomeUnknown = "outcome_unknown";

    /// <summary>A mistake in the node, whose log says more; or what answers is no node.</summary>
    public const string Internal = "internal";
}
