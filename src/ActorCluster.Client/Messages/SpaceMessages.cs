namespace ActorCluster.Client.Messages;

/// <param name="Replicas">3 or 5.</param>
/// <param name="QuotaBytes">The limit of all its data; 0 for none.</param>
/// <param name="WritesPerSecond">Its rate limit in writes.</param>
/// <param name="BytesPerSecond">Its rate limit in bytes.</param>
internal sealed record NewSpaceBody(int Replicas = 3, long QuotaBytes = 0, long? WritesPerSecond = null, long? BytesPerSecond = null);

internal sealed record QuotaBody(long QuotaBytes);

internal sealed record SpaceReply(
    string Name, string State, int ReplicaCount, long QuotaBytes, long? Bytes, string? Leader, IReadOnlyList<ReplicaReply> Replicas,
    IReadOnlyList<string> Warnings, bool IsPaused = false, long WritesPerSecond = 0, long BytesPerSecond = 0);

/// <param name="Node">The member that holds it.</param>
/// <param name="Role">leader, follower, candidate, learner, recovering, asleep, failed or down.</param>
/// <param name="IsLeaving">It is deleted when the move ends.</param>
/// <param name="Applied">Its last applied entry, which shows the progress of a move.</param>
/// <param name="MemberId">Its ID in the space's log, in hexadecimal, as in an alarm and in the name of its folder.</param>
internal sealed record ReplicaReply(string Node, string Role, bool IsLeaving, long? Applied, string MemberId);

internal sealed record SpaceNodeReply(string Name, string Zone, bool IsUp, bool IsDraining, int Replicas, int Leaders);

internal sealed record SpaceList(IReadOnlyList<SpaceReply> Spaces, IReadOnlyList<SpaceNodeReply> Nodes);

/// <param name="Name">The space.</param>
/// <param name="Roles">The roles that lose their access to it.</param>
/// <param name="Warning">Names the nodes that may still serve it.</param>
internal sealed record SpaceDeleted(string Name, IReadOnlyList<string>? Roles = null, string? Warning = null);

internal sealed record SpreadBody(int Partitions, IReadOnlyList<string> Spaces);

internal sealed record DrainReply(string Member, bool IsDraining);

/// <param name="FromFirst">Whether a new rule begins with the source's first event, instead of the next one.</param>
internal sealed record ForwardBody(bool FromFirst = false);

internal sealed record ForwardReply(string Topic, string SourceSpace, string SourceTopic, long Position);

internal sealed record ForwardList(IReadOnlyList<ForwardReply> Forwards);

/// <summary>The spaces in which the caller has a permission.</summary>
/// <param name="Spaces">Those that serve; null if they are as in the response that the caller knows.</param>
/// <param name="Digest">Identifies the list.</param>
/// <param name="DefaultSpace">Where the caller's requests go if they name no space.</param>
/// <param name="SleepAfterMs">How long a space stays awake without requests.</param>
/// <param name="HasLeader">False if the node may be cut off, so that another one may know more.</param>
/// <param name="NowUnixMs">The node's clock.</param>
/// <param name="Withheld">The matching spaces that exist but are not listed, because they are paused or not served yet.</param>
/// <param name="IsPaused">Whether the default space is paused, as it is with the whole cluster.</param>
internal sealed record UsableSpaces(
    IReadOnlyList<UsableSpace>? Spaces, string Digest, string DefaultSpace, long SleepAfterMs, bool HasLeader, long NowUnixMs,
    IReadOnlyList<string>? Withheld = null, bool IsPaused = false)
{
    public const string Path = "/v1/usable-spaces";
}

/// <param name="Name">The space.</param>
/// <param name="Incarnation">Changes when the space is restored or rebuilt, or deleted and created again.</param>
/// <param name="Applied">An entry of its log. It rises about a second after each write; 0 for the default space.</param>
/// <param name="IsPaused">Whether it or the cluster is paused.</param>
internal sealed record UsableSpace(string Name, string Incarnation, long Applied, bool IsPaused = false);
