using System.Globalization;

namespace ActorCluster.Core.Workflows;

/// <summary>The tags with which a workflow's code, in any SDK, describes an activity to the cluster.</summary>
internal static class WorkflowTags
{
    public const string Timeout = "actorcluster.timeout-ms";
    public const string HeartbeatTimeout = "actorcluster.heartbeat-timeout-ms";

    /// <summary>These two also describe a start. See <see cref="Flow.FlowClass"/>.</summary>
    public const string Key = "actorcluster.key";
    public const string Priority = "actorcluster.priority";

    /// <summary>The activity is a step of this compensation scope. Scope "1/2" is inside scope "1".</summary>
    public const string Scope = "actorcluster.scope";

    /// <summary>The activity or child compensates the steps of this scope.</summary>
    public const string Undoes = "actorcluster.undoes";

    /// <summary>The value of <see cref="Undoes"/> for code that is marked as cleanup. No scope has this name.</summary>
    public const string Cleanup = "actorcluster.cleanup";

    /// <summary>On a child's start: it replaces no instance but an earlier child of the same parent.</summary>
    public const string OwnId = "actorcluster.own-id";

    /// <summary>On an instance's end: its failure is an ordinary outcome, and needs no operator.</summary>
    public const string Ordinary = "actorcluster.ordinary";

    /// <summary>The activity is a step of a scope whose compensation has begun, such as a further attempt of a retry policy.</summary>
    public const string TooLate = "actorcluster.too-late";

    /// <summary>The activity is a call's first attempt, and fails instead of waiting while its declared breakers are all open.</summary>
    public const string Fallback = "actorcluster.fallback";

    /// <summary>If this commit is its turn's last action and succeeds, the instance completes. The value is its output.</summary>
    public const string Completes = "actorcluster.completes";

    /// <summary>The node puts this one on a commit that has a name.</summary>
    public const string CommitName = "actorcluster.commit-name";

    /// <summary>The node puts this one on a commit whose step has a result of its own. An empty value stands for null.</summary>
    public const string CommitResult = "actorcluster.commit-result";

    /// <summary>The node puts this one on a commit in a named space, because the rules do not know their space.</summary>
    public const string Space = "actorcluster.space";

    /// <summary>On a wait for a state: the key of its stream.</summary>
    public const string Stream = "actorcluster.stream";

    /// <summary>On a wait for a state: its deadline, in milliseconds since 1970.</summary>
    public const string Deadline = "actorcluster.deadline-ms";

    /// <summary>On a look: the version of the stream that it has seen.</summary>
    public const string Seen = "actorcluster.seen-version";

    /// <summary>On a wait's first look: see <see cref="Dispatch.AwaitedStream.Ticket"/>.</summary>
    public const string Ticket = "actorcluster.ticket";

    /// <summary>On a look: a character for each other wait of its request, which is "1" if no state has met that wait.</summary>
    public const string Unmet = "actorcluster.unmet";

    /// <summary>On an instance's end, before the name of a signal: how many of those its code has not taken.</summary>
    public const string DroppedPrefix = "actorcluster.dropped:";

    /// <summary>The rules put this one on the result of an activity that an operator has skipped.</summary>
    public const string Skipped = "actorcluster.skipped";

    /// <summary>The rules put this one on a message to an entity.</summary>
    private const string Hub = "actorcluster.hub";

    private const long MaxTimeoutMs = 3650 * 86_400_000L;

    /// <summary>The end of the year 9999.</summary>
    private const long MaxUnixMs = 253_402_300_800_000;

    /// <summary>Empty if the event lacks the tag.</summary>
    public static string Tag(this WorkflowEvent item, string tag) => item.Tags?.GetValueOrDefault(tag) ?? "";

    /// <summary>0 if the event lacks the tag, and null if its value is invalid.</summary>
    public static long? Milliseconds(this WorkflowEvent item, string tag) => item.Tags?.GetValueOrDefault(tag) is not { } text ? 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) && ms > 0 ? Math.Min(ms, MaxTimeoutMs)
        : null;

    /// <summary>0 if the wait has no deadline, and null if its value is invalid.</summary>
    public static long? DeadlineUnixMs(this WorkflowEvent wait) => wait.Tags?.ContainsKey(Deadline) != true ? 0
        : NumberIn(wait, Deadline) is > 0 and <= MaxUnixMs and var unixMs ? unixMs
        : null;

    /// <summary>Null if the tag is missing or invalid.</summary>
    public static long? SeenVersion(this WorkflowEvent look) => NumberIn(look, Seen);

    /// <summary>Whether a scope is the other one, or inside it.</summary>
    public static bool IsWithin(string scope, string outer) =>
        outer != "" && (scope == outer || scope.StartsWith(outer + "/", StringComparison.Ordinal));

    public static string HubOf(WorkflowEvent message) => message.Tag(Hub);

    public static WorkflowEvent InHub(this WorkflowEvent message, string hub) =>
        hub == "" ? message : message with { Tags = new Dictionary<string, string> { [Hub] = hub } };

    /// <summary>Null if the tag is missing, or no natural number.</summary>
    public static long? NumberIn(this WorkflowEvent item, string tag) =>
        long.TryParse(item.Tag(tag), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
