using ActorCluster.Core.Overload;

namespace ActorCluster.Core.Spaces;

/// <summary>A named Raft group, as the default log records it.</summary>
/// <param name="Id">The index of the entry that created it, so a later space of the same name has another ID.</param>
/// <param name="Name">Its name.</param>
/// <param name="ReplicaCount">How many nodes hold it, if the cluster has so many.</param>
/// <param name="QuotaBytes">The limit of all its data; 0 for none.</param>
/// <param name="Layout">Where it is.</param>
internal sealed record Space(long Id, string Name, int ReplicaCount, long QuotaBytes, Layout Layout)
{
    /// <summary>The name of the log that every node has.</summary>
    public const string Default = "default";

    public const int MaxNameLength = 40;

    /// <summary>It has a row of its own, which only <see cref="SetRateLimit"/> writes.</summary>
    public RateLimit RateLimit { get; init; }

    /// <summary>The data that a restored or rebuilt space begins with; null once it serves.</summary>
    public SpaceSeed? Seed { get; init; }

    /// <summary>The layout's version at the last restore or rebuild; 0 without one. Earlier groups may have served.</summary>
    public long RefoundedAt { get; init; }

    /// <summary>
    /// When the name passed from an earlier tenant to this one; 0 for its first tenant. A rebuild keeps the tenant, and so does a restore
    /// of the tenant's own backup, also after a deletion.
    /// </summary>
    public long TenantSinceUnixMs { get; init; }

    /// <summary>Names become folders, actor paths and schemas, so they are short and have one case.</summary>
    public static Rejection? CheckName(string name) =>
        name is [>= 'a' and <= 'z', ..] && name.Length <= MaxNameLength
        && name.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '-' or '_')
            ? null
            : new(RejectionReason.Invalid,
                $"space '{name}': a name begins with a letter, and has up to {MaxNameLength} lower-case letters, digits, '-' and '_'");

    /// <summary>The group that a placement in this version of the layout founds.</summary>
    public ulong GroupAt(ulong cluster, long version) => StableId.Of([$"{cluster}", $"{Id}", $"{version}"]);

    /// <summary>Whether a group is an earlier placement of this space. A space is placed again only before its first request.</summary>
    public bool HasGivenUpFounding(ulong group) => group != Layout.Group
        && Enumerable.Range(1, (int)Layout.Version).Any(version => version > RefoundedAt && GroupAt(Layout.Cluster, version) == group);
}

/// <summary>A backup of one space, which a node keeps for the founders of a new group.</summary>
internal sealed record SpaceSeed(NodeId Node, long Id);

internal enum SpaceStage : byte
{
    Unplaced,

    /// <summary>Its first replicas form the group. It takes no requests yet, so it can be placed again.</summary>
    Founding,

    /// <summary>Like <see cref="Founding"/>, from the space's seed, or else from the cluster's restored backup.</summary>
    Restoring,

    /// <summary>The group's members differ from <see cref="Layout.Replicas"/>.</summary>
    Moving,

    Settled,
}

/// <summary>One member of a space's group. A replica that has lost its data returns with another <paramref name="MemberId"/>.</summary>
internal readonly record struct Seat(NodeId Node, ulong MemberId);

/// <summary>The nodes of a space. The group's own log decides who votes; its leader changes that until it matches this.</summary>
/// <param name="Version">Counts the changes, each of which names the version that it replaces.</param>
/// <param name="Cluster">The cluster's ID at the time of the placement. A restored cluster has another one.</param>
/// <param name="Group">Distinguishes the groups of a space that was placed more than once.</param>
/// <param name="Stage">How far the group has followed.</param>
/// <param name="Replicas">The voters that it is to have, oldest first.</param>
/// <param name="Leaving">Replicas that keep their data until the group has settled without them.</param>
/// <param name="Leader">The node that should lead.</param>
internal sealed record Layout(
    long Version, ulong Cluster, ulong Group, SpaceStage Stage, IReadOnlyList<Seat> Replicas, IReadOnlyList<Seat> Leaving,
    NodeId Leader)
{
    public static Layout None { get; } = new(0, 0, 0, SpaceStage.Unplaced, [], [], new NodeId("-"));

    public IEnumerable<Seat> All => Replicas.Concat(Leaving);

    public bool HasData => Stage is SpaceStage.Restoring or SpaceStage.Moving or SpaceStage.Settled;

    public bool IsServedIn(ulong cluster) => Cluster == cluster && Stage is SpaceStage.Moving or SpaceStage.Settled;

    /// <summary>The replica that a node runs; null if it has none.</summary>
    public Seat? At(NodeId node) =>
        Replicas.Concat(Leaving.Reverse()).Where(replica => replica.Node == node).Cast<Seat?>().FirstOrDefault();

    /// <summary>
    /// Whether the given nodes are a majority. During a move only the group knows who votes, and shows its majority by having a leader.
    /// </summary>
    public bool HasMajority(Func<NodeId, bool> isUp, bool hasLeader) =>
        Stage == SpaceStage.Moving ? hasLeader : 2 * Replicas.Count(replica => isUp(replica.Node)) > Replicas.Count;

    public Layout Settled() => this with { Version = Version + 1, Stage = SpaceStage.Settled, Leaving = [] };

    /// <summary>Adds a replica with a new member ID, in place of another one if that is given.</summary>
    public Layout With(NodeId node, Seat? replaced)
    {
        var added = new Seat(node, StableId.Of([$"{Cluster}", $"{Group}", $"{Version}", node.Name]));
        Seat[] replicas = [.. Replicas.Where(each => each != replaced), added];
        return this with
        {
            Version = Version + 1,
            Stage = SpaceStage.Moving,
            Replicas = replicas,
            Leaving = replaced is { } old ? [.. Leaving, old] : Leaving,
            Leader = replaced?.Node == Leader ? replicas[0].Node : Leader,
        };
    }

    /// <summary>Gives up a replica that cannot go on. A group that has not served yet is placed again as a whole.</summary>
    public Layout WithoutFailed(Seat failed) => Stage is SpaceStage.Founding or SpaceStage.Restoring
        ? this with { Version = Version + 1, Cluster = 0 }
        : With(failed.Node, failed);
}

/// <summary>All spaces, the nodes that are to give theirs up, and the names of the deleted spaces.</summary>
internal sealed record SpacePlan(IReadOnlyList<Space> Spaces, IReadOnlyList<NodeId> Draining, IReadOnlySet<string> Deleted) : QueryResult
{
    private readonly Dictionary<string, Space> _byName = Spaces.ToDictionary(space => space.Name, StringComparer.Ordinal);

    public static SpacePlan Empty { get; } = new([], [], new HashSet<string>());

    public Space? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The error for a space that the plan lacks.</summary>
    public string AbsenceOf(string name) => $"there is no space '{name}'{(Deleted.Contains(name) ? ": it was deleted" : "")}";
}
