namespace ActorCluster.Client.Administration;

/// <summary>
/// Spaces are further logs, each on three or five of the nodes, with keys, topics, sagas, workflows and read models of their own. All
/// methods need the role root.
/// </summary>
public interface ISpacesClient
{
    /// <summary>Creates a space, and returns once it serves. Nothing changes if it exists with these settings.</summary>
    /// <param name="name">Up to 40 lower-case letters, digits, '-' and '_'.</param>
    /// <param name="replicas">3 or 5. While the cluster has fewer nodes, each holds one.</param>
    /// <param name="quotaBytes">The limit of all its data; 0 for none.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ActorClusterException">The space exists with other settings, or the cluster has too many.</exception>
    Task<SpaceSummary> CreateAsync(string name, int replicas = 3, long quotaBytes = 0, CancellationToken cancellationToken = default);

    /// <summary>All spaces but the default one, by name.</summary>
    Task<IReadOnlyList<SpaceSummary>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Changes the limit of a space's data; 0 removes it.</summary>
    Task SetQuotaAsync(string name, long quotaBytes, CancellationToken cancellationToken = default);

    /// <summary>Changes a space's rate limit. Writes beyond it are delayed, and then refused as too many requests.</summary>
    /// <exception cref="ActorClusterException">The space does not exist.</exception>
    Task SetRateLimitAsync(string name, SpaceRateLimit limit, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(SetRateLimitAsync)}");

    /// <summary>Deletes a space with all its data, and revokes the permissions for it alone; false if it does not exist.</summary>
    Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Creates or replaces a space with one from a backup of any cluster, and returns once it serves.</summary>
    /// <param name="name">The space's name in this cluster.</param>
    /// <param name="backup">A backup of a cluster or of one space. It stays open. If it can seek, a refused transfer is repeated.</param>
    /// <param name="options">Null: the defaults.</param>
    /// <param name="cancellationToken">Gives up. After the transfer, the restore goes on.</param>
    /// <exception cref="ActorClusterException">The space exists, or the backup is damaged or lacks it.</exception>
    Task<SpaceSummary> RestoreAsync(
        string name, Stream backup, SpaceRestoreOptions? options = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(RestoreAsync)}");

    /// <summary>
    /// Rebuilds a space that has lost its majority for good from its best surviving replica, and returns once it serves. Writes that only
    /// the lost replicas had are lost.
    /// </summary>
    /// <param name="name">The space.</param>
    /// <param name="dryRun">Only find out what may be lost.</param>
    /// <param name="goneNodes">See <see cref="SpaceRestoreOptions.GoneNodes"/>.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ActorClusterException">The space has a majority, may have one that is cut off, or has no survivor.</exception>
    Task<SpaceRebuild> RebuildAsync(
        string name, bool dryRun = false, IReadOnlyList<string>? goneNodes = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(RebuildAsync)}");

    /// <summary>
    /// Stops a space's sagas, workflows, schedules, webhooks, forwards and retention. It can still be read and written, but consumers of a
    /// pattern skip it. Work in flight may finish.
    /// </summary>
    /// <param name="name">The space, which may be "default".</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <exception cref="ActorClusterException">The space does not exist.</exception>
    Task<PauseStatus> PauseAsync(string name, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(PauseAsync)}");

    /// <summary>Ends a space's pause. All work that has become due then runs, including retention.</summary>
    /// <exception cref="ActorClusterException">The space does not exist, or the whole cluster is paused.</exception>
    Task<PauseStatus> ResumeAsync(string name, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ResumeAsync)}");

    /// <summary>Pauses all spaces, including the default one and those that are created later.</summary>
    Task<PauseStatus> PauseClusterAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(PauseClusterAsync)}");

    /// <summary>Ends the cluster's pause. Spaces that were paused by name stay paused.</summary>
    Task<PauseStatus> ResumeClusterAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ResumeClusterAsync)}");

    /// <summary>Reads whether the cluster or any space is paused.</summary>
    Task<PauseStatus> GetPausesAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(GetPausesAsync)}");

    /// <summary>Begins to move a member's replicas to the other members. <see cref="ListAsync"/> shows the progress.</summary>
    /// <exception cref="ActorClusterException">Too few members would stay.</exception>
    Task DrainAsync(string member, CancellationToken cancellationToken = default);

    /// <summary>Lets a member hold replicas again.</summary>
    Task CancelDrainAsync(string member, CancellationToken cancellationToken = default);

    /// <summary>Creates a topic for Kafka clients of the default space, and deals its partitions out to other spaces.</summary>
    /// <param name="topic">A new topic. Each of the spaces gets a topic of this name with its share of the partitions.</param>
    /// <param name="partitions">At least one for each space. The number cannot change.</param>
    /// <param name="spaces">Partition p goes to the space at p modulo their number.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task SpreadTopicAsync(string topic, int partitions, IReadOnlyList<string> spaces, CancellationToken cancellationToken = default);

    /// <summary>Copies each event of another space's topic into this client's space, once and in order.</summary>
    /// <param name="rule">If it exists, it keeps its position.</param>
    /// <param name="fromFirst">Whether it begins with the source's first event, instead of the next one.</param>
    /// <param name="cancellationToken">Gives up.</param>
    Task AddForwardAsync(TopicForward rule, bool fromFirst = false, CancellationToken cancellationToken = default);

    /// <summary>The rules that forward events into this client's space.</summary>
    Task<IReadOnlyList<TopicForward>> ListForwardsAsync(CancellationToken cancellationToken = default);

    /// <summary>Ends a forwarding; false if it does not exist.</summary>
    Task<bool> DeleteForwardAsync(TopicForward rule, CancellationToken cancellationToken = default);
}

/// <summary>A space, as one node has last heard of it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="State">Whether it serves.</param>
/// <param name="QuotaBytes">The limit of all its data; 0 for none.</param>
/// <param name="Bytes">Their size; null while it sleeps.</param>
/// <param name="Leader">The member that leads it; null while it sleeps or elects.</param>
/// <param name="Nodes">The members that hold it, including those that a move adds or removes.</param>
/// <param name="Warnings">The problems of its replicas.</param>
public sealed record SpaceSummary(
    string Name, SpaceState State, long QuotaBytes, long? Bytes, string? Leader, IReadOnlyList<string> Nodes,
    IReadOnlyList<string> Warnings)
{
    /// <summary>Whether it or the whole cluster is paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Null if it has none.</summary>
    public SpaceRateLimit? RateLimit { get; init; }
}

/// <summary>The pauses of a cluster.</summary>
/// <param name="IsClusterPaused">Whether all spaces are paused.</param>
/// <param name="PausedSpaces">The spaces that were paused by name, or restored as paused.</param>
public sealed record PauseStatus(bool IsClusterPaused, IReadOnlyList<string> PausedSpaces);

/// <summary>What a space is doing.</summary>
public enum SpaceState
{
    /// <summary>It serves.</summary>
    Awake,

    /// <summary>It serves, but its next request waits for an election.</summary>
    Asleep,

    /// <summary>It serves while a replica is copied to another node.</summary>
    Moving,

    /// <summary>It does not serve yet.</summary>
    Creating,

    /// <summary>It does not serve until it is read from a backup or a surviving replica.</summary>
    Restoring,

    /// <summary>Too few of its nodes run.</summary>
    Unavailable,
}

/// <summary>A rule that copies a topic of another space.</summary>
/// <param name="SourceSpace">The other space, or "default".</param>
/// <param name="SourceTopic">The topic there.</param>
/// <param name="Topic">The topic that receives the events.</param>
public sealed record TopicForward(string SourceSpace, string SourceTopic, string Topic)
{
    /// <summary>In a list: the source's offset of the last event that was copied.</summary>
    public long Position { get; init; }
}
