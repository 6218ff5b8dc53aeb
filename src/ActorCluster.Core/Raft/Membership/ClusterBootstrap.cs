namespace ActorCluster.Core.Raft;

/// <summary>A message that members exchange while one of them has no cluster yet.</summary>
internal abstract record BootstrapMessage
{
    private BootstrapMessage()
    {
    }

    /// <summary>Announces that the sender is an initial member with an empty journal.</summary>
    /// <param name="Self">The sender's name, addresses and data ID.</param>
    /// <param name="Founders">The initial members that the sender's settings list, including the sender.</param>
    public sealed record Greeting(MemberInfo Self, IReadOnlyList<NodeId> Founders) : BootstrapMessage
    {
        /// <summary>The checksum of the backup that the sender starts from; empty if there is none.</summary>
        public string Backup { get; init; } = "";
    }

    /// <summary>The reply to a greeting, sent by a member that has already bootstrapped or was added later.</summary>
    /// <param name="From">The sender.</param>
    /// <param name="ClusterId">The sender's cluster ID.</param>
    /// <param name="Configuration">
    /// The initial configuration, if the sender knows it and both it and the latest configuration contain the greeting member with its data
    /// ID. Otherwise the sender's latest configuration.
    /// </param>
    /// <param name="IsFirst">Whether the configuration is the initial one.</param>
    public sealed record Founded(NodeId From, ulong ClusterId, Configuration Configuration, bool IsFirst) : BootstrapMessage;
}

/// <summary>The state of a bootstrap.</summary>
internal abstract record BootstrapOutcome
{
    private BootstrapOutcome()
    {
    }

    /// <summary>Some initial members are still missing.</summary>
    public sealed record Waiting : BootstrapOutcome
    {
        public static readonly Waiting Instance = new();
    }

    /// <summary>Bootstrap is complete. This member appends these events to its journal and starts from them.</summary>
    public sealed record Begun(IReadOnlyList<JournalEvent> Events) : BootstrapOutcome;

    /// <summary>
    /// A cluster already exists, and its configuration does not contain this member's data ID. A single member may be out of date, so this
    /// member asks a majority for its status. If it was added as a learner, it starts as one. Otherwise it has lost its data or is not a
    /// member.
    /// </summary>
    /// <param name="By">The member that reported the cluster.</param>
    /// <param name="Members">The members to ask.</param>
    public sealed record Exists(NodeId By, Configuration Members) : BootstrapOutcome;

    /// <summary>This member must not start, because its settings conflict with another member's.</summary>
    /// <param name="By">The other member.</param>
    /// <param name="Text">The reason, as a human-readable message.</param>
    public sealed record Refused(NodeId By, string Text) : BootstrapOutcome;
}

/// <summary>
/// Bootstraps a new cluster. Each initial member generates a random data ID. The initial configuration, which is the log's first entry,
/// lists all of these IDs, so a member can create it only after a greeting from every other initial member. A member that has written the
/// configuration passes it to those that have not. After that, any majority can start in any order, and the cluster detects a node that
/// uses a member's name with an empty or different journal.
/// <para>
/// If an initial member loses its data between its greeting and the end of bootstrap, two initial configurations may be written: one with
/// its old data ID and one with its new data ID. They form clusters with different IDs that reject each other, and at most one of them has
/// a majority. Neither has acknowledged anything before that point.
/// </para>
/// </summary>
/// <param name="cluster">The cluster's name.</param>
/// <param name="self">This member, with its addresses and data ID.</param>
/// <param name="founders">The initial members that the settings list, including this one.</param>
internal sealed class ClusterBootstrap(string cluster, MemberInfo self, IReadOnlyList<NodeId> founders)
{
    private readonly SortedDictionary<NodeId, MemberInfo> _greeted = new() { [self.Name] = self };
    private readonly SortedDictionary<NodeId, string> _otherBackups = [];

    /// <summary>The checksum of the backup that this member starts from; empty if there is none.</summary>
    public string Backup { get => Greeting.Backup; init => Greeting = Greeting with { Backup = value }; }

    /// <summary>The initial members whose last greeting named a different <see cref="Backup"/>. They count as missing.</summary>
    public IReadOnlyDictionary<NodeId, string> OtherBackups => _otherBackups;

    /// <summary>The greeting that this member sends to the others repeatedly while it waits.</summary>
    public BootstrapMessage.Greeting Greeting { get; private init; } = new(self, [.. founders.Order()]);

    /// <summary>The initial members from which no matching greeting has arrived.</summary>
    public IReadOnlyList<NodeId> Missing => [.. founders.Where(founder => !_greeted.ContainsKey(founder)).Order()];

    /// <summary>
    /// Whether this member may write the initial configuration. Otherwise it only takes that from another member, so members that have all
    /// lost their data create no cluster.
    /// </summary>
    public bool MayCreate { get; set; }

    /// <summary>Completes the bootstrap at once if this member may, and no initial member is missing.</summary>
    public BootstrapOutcome Begin() => MayCreate && Missing.Count == 0 ? Complete() : BootstrapOutcome.Waiting.Instance;

    /// <summary>Handles a message from another member.</summary>
    public BootstrapOutcome Hear(BootstrapMessage message) => message switch
    {
        BootstrapMessage.Greeting greeting => Hear(greeting),
        BootstrapMessage.Founded founded => Hear(founded),
        _ => throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no founder knows"),
    };

    /// <summary>The initial configuration; <see cref="Configuration.None"/> if the log does not hold it.</summary>
    public static Configuration FirstOf(RaftLog log) =>
        log.Base == EntryId.Zero && log.Last != EntryId.Zero && log[new LogIndex(1)].Kind == EntryKind.Configuration
            ? log.ConfigurationAt(new LogIndex(1))
            : Configuration.None;

    /// <summary>
    /// Builds the reply to a greeting for a member that already has a cluster. Returns null if that member's log has no configuration yet.
    /// </summary>
    /// <param name="self">The replying member.</param>
    /// <param name="clusterId">The replying member's cluster ID.</param>
    /// <param name="first">The initial configuration; empty if it is not known.</param>
    /// <param name="last">The latest configuration in the replying member's log.</param>
    /// <param name="greeting">The greeting to reply to.</param>
    public static BootstrapMessage.Founded? AnswerTo(
        BootstrapMessage.Greeting greeting, NodeId self, ulong clusterId, Configuration first, Configuration last)
    {
        if (last.Members.Count == 0)
        {
            return null;
        }

        var isFirst = Contains(first, greeting.Self) && Contains(last, greeting.Self);
        return new BootstrapMessage.Founded(self, clusterId, isFirst ? first : last, isFirst);
    }

    private static bool Contains(Configuration configuration, MemberInfo member) =>
        configuration.Find(member.Name) is { } known && known.Id == member.Id && known.DataId == member.DataId;

    private BootstrapOutcome Hear(BootstrapMessage.Greeting greeting)
    {
        var from = greeting.Self.Name;
        if (from == self.Name)
        {
            return BootstrapOutcome.Waiting.Instance;
        }

        if (!greeting.Founders.SequenceEqual(Greeting.Founders))
        {
            return new BootstrapOutcome.Refused(
                from,
                $"{self.Name} is to found a cluster of {string.Join(", ", Greeting.Founders)}, "
                + $"but {from} one of {string.Join(", ", greeting.Founders)}: their settings name other members");
        }

        if (greeting.Backup != Backup)
        {
            // Do not refuse: both may be repaired members of a running cluster, one with a leftover backup. That cluster will reply.
            _greeted.Remove(from);
            _otherBackups[from] = greeting.Backup;
            return BootstrapOutcome.Waiting.Instance;
        }

        _otherBackups.Remove(from);
        _greeted[from] = greeting.Self;
        return Begin();
    }

    private BootstrapOutcome Hear(BootstrapMessage.Founded founded)
    {
        var (from, clusterId, configuration, isFirst) = founded;
        if (!Contains(configuration, self))
        {
            return new BootstrapOutcome.Exists(from, configuration);
        }

        return new BootstrapOutcome.Begun(isFirst ? Bootstrap.Events(configuration, clusterId) : [new JournalEvent.BelongsTo(clusterId)]);
    }

    private BootstrapOutcome.Begun Complete()
    {
        var configuration = new Configuration(_greeted.Values);
        return new BootstrapOutcome.Begun(Bootstrap.Events(configuration, Bootstrap.ClusterId(cluster, configuration)));
    }
}
