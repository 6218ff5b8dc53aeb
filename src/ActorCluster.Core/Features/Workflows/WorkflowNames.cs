namespace ActorCluster.Core.Workflows;

/// <summary>The SDKs make IDs from class names, GUIDs and users' keys, so these rules allow more than <see cref="Names"/>.</summary>
internal static class WorkflowNames
{
    public const int MaxLength = 512;

    /// <summary>The activity that writes keys and publishes events in the entry that records its turn.</summary>
    public const string Commit = "actorcluster.commit";

    /// <summary>The activity that is parked at once, until an operator retries or skips it.</summary>
    public const string Stuck = "actorcluster.stuck";

    /// <summary>
    /// Begins the name of the activity that waits for a state. The topic follows, and after a slash any text that replays should compare.
    /// </summary>
    public const string WaitPrefix = "actorcluster.wait:";

    /// <summary>The external event that tells an instance's code that it is canceled.</summary>
    public const string Cancel = "actorcluster.cancel";

    /// <summary>
    /// The external event that precedes the failures that a cancellation causes. A worker that stops the code at this event sends it back,
    /// so that later replays stop there too.
    /// </summary>
    public const string Canceling = "actorcluster.canceling";

    /// <summary>A canceled instance sends itself these two events around its compensations. It is not ended between them.</summary>
    public const string Compensating = "actorcluster.compensating";

    /// <inheritdoc cref="Compensating"/>
    public const string Compensated = "actorcluster.compensated";

    /// <summary>
    /// A worker of <c>AddWorkflows</c> sends this event after <see cref="Canceling"/>. Its code then fails with
    /// <see cref="CanceledException"/> unless the cleanup has failed.
    /// </summary>
    public const string Cleanup = "actorcluster.cleanup";

    /// <summary>Begins the name of an event by which that worker records a step that a canceled scope has refused.</summary>
    public const string RefusedPrefix = "actorcluster.refused:";

    /// <summary>The error type by which that worker reports unfinished code that waits for nothing durable.</summary>
    public const string Stalled = "actorcluster.stalled";

    public const string CanceledException = "ActorCluster.Workflows.WorkflowCanceledException";

    public static bool IsRefusal(string? name) => name?.StartsWith(RefusedPrefix, StringComparison.Ordinal) == true;

    public static bool IsEntity(string id) => id.StartsWith('@');

    /// <summary>The name in a valid entity ID.</summary>
    public static string EntityName(string id) => id[1..id.IndexOf('@', 1)];

    public static Rejection? CheckName(string what, string? name) =>
        name is { Length: > 0 and <= MaxLength } && !name.AsSpan().ContainsAnyInRange('\0', '\x1f')
            ? null
            : new(RejectionReason.Invalid, $"the {what} must have 1 to {MaxLength} characters, and no control characters");

    public static Rejection? CheckVersion(string? version) => version is null or "" ? null : CheckName("version", version);

    public static Rejection? CheckId(string? id) => CheckName("instance ID", id)
        ?? (IsEntity(id!) ? new(RejectionReason.Invalid, $"instance ID '{id}' begins with '@', which marks an entity") : null);

    public static Rejection? CheckEntityId(string? id) => CheckName("entity ID", id)
        ?? (IsEntity(id!) && id!.IndexOf('@', 1) > 1 ? null : new(RejectionReason.Invalid, $"entity ID '{id}' is not like @name@key"));

    public static Rejection NotFound(string id) => new(RejectionReason.NotFound, $"workflow instance '{id}' does not exist");
}
