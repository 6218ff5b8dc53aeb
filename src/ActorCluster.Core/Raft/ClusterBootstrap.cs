namespace ActorCluster.Core.Raft;

/// <summary>What members say to each other while one of them has no cluster yet.</summary>
public abstract record BootstrapMessage
{
    private BootstrapMessage()
    {
    }

    /// <summary>The sender is a founder with an empty journal.</summary>
    /// <param name="Self">Who it is, where it is found, and its data.</param>
    /// <param name="Founders">With whom its settings have it found the cluster, itself among them.</param>
    public sealed record Greeting(MemberInfo Self, IReadOnlyList<NodeId> Founders) : BootstrapMessage
    {
        /// <summary>The checksum of the backup that the sender begins with; empty without one.</summary>
        public string Backup { get; init; } = "";
    }

    /// <summary>The answer to a greeting of one that has founded already, or was added later.</summary>
    /// <param name="From">The sender.</param>
    /// <param name="ClusterId">Its cluster.</param>
    /// <param name="Configuration">
    /// Its last one; or, where that has the one that greets with its data, the founding one, if that is known.
    /// </param>
    /// <param name="IsFirst">Whether it is the founding one.</param>
    public sealed record Founded(NodeId From, ulong ClusterId, Configuration Configuration, bool IsFirst) : BootstrapMessage;
}

/// <summary>Where a founding stands.</summary>
public abstract record BootstrapOutcome
{
    private BootstrapOutcome()
    {
    }

    /// <summary>Not everybody is met.</summary>
    public sealed record Waiting : BootstrapOutcome
    {
        public static readonly Waiting Instance = new();
    }

    /// <summary>The cluster is founded: the journal goes on with these events, and with them this member begins.</summary>
    public sealed record Begun(IReadOnlyList<JournalEvent> Events) : BootstrapOutcome;

    /// <summary>
    /// There is a cluster already, and these data are not in it. One member may be behind, so that a majority is asked what this one is there: a learner that was added begins as
    /// such; otherwise its data are lost, or it is no member.
    /// </summary>
    /// <param name="By">The member that this is known from.</param>
    /// <param name="Members">Who can be asked.</param>
    public sealed record Exists(NodeId By, Configuration Members) : BootstrapOutcome;

    /// <summary>This member must not begin: what it and another one were told does not fit together.</summary>
    /// <param name="By">The other one.</param>
    /// <param name="Text">Why, for people.</param>
    public sealed record Refused(NodeId By, string Text) : BootstrapOutcome;
}

/// <summary>
/// How a cluster begins. Each founder draws the name of its data, and the founding configuration, the log's first entry, names all of them; so nobody writes it before having
/// met everybody. Who has written it tells those who have not yet. From then on any majority starts in any order, and whoever comes with an empty journal, or with another
/// one, under the name of a member is known for it.
/// <para>
/// Should a founder lose its data between its greeting and the founding, two foundings may be written, with its data of before and of after. They are clusters with
/// other ids that refuse each other, at most one of which has a majority; nothing was acknowledged by either before.
/// </para>
/// </summary>
/// <param name="cluster">The cluster's name.</param>
/// <param name="self">This founder, with its addresses and its data.</param>
/// <param name="founders">All that the settings name, this one among them.</param>
public sealed class ClusterBootstrap(string cluster, MemberInfo self, IReadOnlyList<NodeId> founders)
{
    private readonly SortedDictionary<NodeId, MemberInfo> _met = new() { [self.Name] = self };
    private readonly SortedDictionary<NodeId, string> _otherBackups = [];

    /// <summary>The checksum of the backup that this founder begins with; empty without one.</summary>
    public string Backup { get => Greeting.Backup; init => Greeting = Greeting with { Backup = value }; }

    /// <summary>The founders whose last greeting named another <see cref="Backup"/>. They count as missing.</summary>
    public IReadOnlyDictionary<NodeId, string> OtherBackups => _otherBackups;

    /// <summary>What to say to the others, again and again while this one waits.</summary>
    public BootstrapMessage.Greeting Greeting { get; private init; } = new(self, [.. founders.Order()]);

    /// <summary>Who has not been met.</summary>
    public IReadOnlyList<NodeId> Missing => [.. founders.Where(founder => !_met.ContainsKey(founder)).Order()];

    /// <summary>Founds at once where nobody else is to be met.</summary>
    public BootstrapOutcome Begin() => Missing.Count == 0 ? Found() : BootstrapOutcome.Waiting.Instance;

    /// <summary>Takes what another member says.</summary>
    public BootstrapOutcome Hear(BootstrapMessage message) => message switch
    {
        BootstrapMessage.Greeting greeting => Hear(greeting),
        BootstrapMessage.Founded founded => Hear(founded),
        _ => throw new ArgumentOutOfRangeException(nameof(message), message, "a message that no founder knows"),
    };

    /// <summary>The founding configuration; nobody, where the log does not hold it.</summary>
    public static Configuration FirstOf(RaftLog log) =>
        log.Base == EntryId.Zero && log.Last != EntryId.Zero && log[new LogIndex(1)].Kind == EntryKind.Configuration ? log.ConfigurationAt(new LogIndex(1)) : Configuration.None;

    /// <summary>The answer to a greeting, of a member that has a cluster; null where its log does not say yet who is in it.</summary>
    /// <param name="self">The one that answers.</param>
    /// <param name="clusterId">Its cluster.</param>
    /// <param name="first">The founding configuration; nobody, where it is not known.</param>
    /// <param name="last">The last one in its log.</param>
    /// <param name="greeting">What it was told.</param>
    public static BootstrapMessage.Founded? AnswerTo(BootstrapMessage.Greeting greeting, NodeId self, ulong clusterId, Configuration first, Configuration last)
    {
        if (last.Members.Count == 0)
        {
            return null;
        }

        var isFirst = IsIn(first, greeting.Self) && IsIn(last, greeting.Self);
        return new BootstrapMessage.Founded(self, clusterId, isFirst ? first : last, isFirst);
    }

    private static bool IsIn(Configuration configuration, MemberInfo one) =>
        configuration.Find(one.Name) is { } known && known.Id == one.Id && known.DataId == one.DataId;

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
                $"{self.Name} is to found a cluster of {string.Join(", ", Greeting.Founders)}, but {from} one of {string.Join(", ", greeting.Founders)}: their settings name other members");
        }

        if (greeting.Backup != Backup)
        {
            // No refusal: both may be repaired members of a running cluster, one with a forgotten backup. That cluster will answer.
            _met.Remove(from);
            _otherBackups[from] = greeting.Backup;
            return BootstrapOutcome.Waiting.Instance;
        }

        _otherBackups.Remove(from);
        _met[from] = greeting.Self;
        return Begin();
    }

    private BootstrapOutcome Hear(BootstrapMessage.Founded founded)
    {
        var (from, clusterId, configuration, isFirst) = founded;
        if (!IsIn(configuration, self))
        {
            return new BootstrapOutcome.Exists(from, configuration);
        }

        return new BootstrapOutcome.Begun(isFirst ? Bootstrap.Events(configuration, clusterId) : [new JournalEvent.BelongsTo(clusterId)]);
    }

    private BootstrapOutcome.Begun Found()
    {
        var configuration = new Configuration(_met.Values);
        return new BootstrapOutcome.Begun(Bootstrap.Events(configuration, Bootstrap.ClusterId(cluster, configuration)));
    }
}
