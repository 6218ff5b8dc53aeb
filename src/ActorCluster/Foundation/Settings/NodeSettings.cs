using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Tls;
using Akka.Configuration;

namespace ActorCluster.Settings;

/// <summary>
/// Everything that one node is told at its start: <c>actorcluster</c> in HOCON, checked. Defaults and meanings stand in reference.conf.
/// </summary>
public sealed record NodeSettings
{
    /// <summary>Only the reader of settings creates these, and it sets every section.</summary>
    internal NodeSettings(NodeId name) => Name = name;

    /// <summary>This node.</summary>
    public NodeId Name { get; internal init; }

    /// <summary>Distinguishes clusters: nodes of clusters with other names refuse each other's connections.</summary>
    internal string ClusterName { get; init; } = null!;

    /// <summary>The first voters of a new cluster, and where they are found; sorted by name.</summary>
    internal IReadOnlyList<MemberSettings> Members { get; init; } = null!;

    /// <summary>Client addresses of members of the cluster that this node was added to; empty for a member of a new cluster.</summary>
    internal IReadOnlyList<HostPort> Join { get; init; } = null!;

    /// <summary>This node's own folder, absolute.</summary>
    internal string DataDirectory { get; init; } = null!;

    /// <summary>Whether the node may create its cluster without an operator's step. No file can set this.</summary>
    internal bool CreatesCluster { get; init; }

    internal JournalSettings Journal { get; init; } = null!;

    internal RaftSettings Raft { get; init; } = null!;

    /// <summary>When the state is written out.</summary>
    internal SnapshotSettings Snapshot { get; init; } = null!;

    /// <summary>Limits of what clients ask for.</summary>
    internal RequestSettings Requests { get; init; } = null!;

    internal EventSettings Events { get; init; } = null!;

    internal SagaSettings Sagas { get; init; } = null!;

    internal BreakerSettings Breakers { get; init; } = null!;

    /// <summary>Projections, sorted by name.</summary>
    internal IReadOnlyList<ReadModelSettings> ReadModels { get; init; } = null!;

    /// <summary>This node's own log lines.</summary>
    internal LogSettings Log { get; init; } = null!;

    /// <summary>Keys. The default of reference.conf, for programs that make these settings themselves.</summary>
    internal KeySettings Keys { get; init; } = new(0);

    /// <summary>Shared data. The default of reference.conf, for programs that make these settings themselves.</summary>
    internal SharedSettings Shared { get; init; } = new(256 << 10);

    /// <summary>Where the read models of all nodes are; null: in SQLite at each.</summary>
    internal PostgresSettings? ReadModelStore { get; init; }

    /// <summary>SQL queries. The defaults of reference.conf, for programs that make these settings themselves.</summary>
    internal QuerySettings Queries { get; init; } = new(10_000, null);

    internal TimeSpan TrustedClockJump { get; init; }

    internal bool HoldsLogFormat { get; init; }

    /// <summary>See <see cref="Exposure"/>.</summary>
    internal bool IsInsecure { get; init; }

    /// <summary>The address of a trace, with <c>{traceId}</c> for its ID; empty for none.</summary>
    internal string TraceUrl { get; init; } = "";

    internal StoreSettings Store { get; init; } = StoreSettings.InMemory;

    internal RepairSettings Repair { get; init; } = RepairSettings.Off;

    internal ErasureSettings Erasure { get => field ?? ErasureSettings.Default; init; }

    internal WorkflowSettings Workflows { get => field ?? WorkflowSettings.Default; init; }

    internal KafkaSettings Kafka { get => field ?? KafkaSettings.Default; init; }

    internal AuditSettings Audit { get => field ?? AuditSettings.Default; init; }

    internal BackupSettings? Backups { get; init; }

    internal ArchiveSettings? Archive { get; init; }

    internal SpaceSettings Spaces { get; init; } = SpaceSettings.None;

    /// <summary>Null for the default log.</summary>
    internal ReplicaSettings? Replica { get; init; }

    /// <summary>This node's own entry among the members.</summary>
    public MemberSettings Self => Members.Single(member => member.Name == Name);

    /// <summary>How much applications' persistent actors may keep.</summary>
    internal Core.ActorStores.ActorLimits Actors { get; init; }

    /// <summary>Logins. The defaults of reference.conf, for programs that make these settings themselves.</summary>
    internal AuthSettings Auth { get; init; } = new(TimeSpan.FromHours(1), 10, []);

    /// <summary>What clients may take of the heap.</summary>
    internal MemorySettings Memory { get; init; } = MemorySettings.Unlimited;

    /// <summary>Where this node listens; null: at its addresses among the members.</summary>
    internal System.Net.IPAddress? ListenHost { get; init; }

    /// <summary>The node has its data already, so a look-up of the members must not claim a nameless learner for it.</summary>
    internal bool HasJoined { get; init; }

    /// <summary>What is encrypted.</summary>
    internal TlsSettings Tls { get; init; } = new();

    /// <summary>The protocol in members' addresses: Akka.NET's remoting puts TLS and its adapters into it (akka.ssl.tcp).</summary>
    internal string RemotingProtocol { get; init; } = "akka.tcp";

    /// <summary>The members that are to lead rather than others, or less; those without a priority are not named.</summary>
    internal IReadOnlyDictionary<NodeId, int> Priorities => Members.Where(member => member.Priority != 0).ToDictionary(member => member.Name, member => member.Priority);

    /// <summary>Reads and checks <c>actorcluster</c> in <paramref name="config"/>, on top of reference.conf.</summary>
    /// <exception cref="SettingsException">Anything is wrong; it names everything that is.</exception>
    internal static NodeSettings Read(Config config, NodeId name) => NodeSettingsReader.Read(config, name);
}

/// <summary>Where one member is found.</summary>
/// <param name="Name">The member.</param>
/// <param name="Client">Its etcd v3 interface (gRPC).</param>
/// <param name="Http">Its HTTP interface.</param>
/// <param name="Remoting">Where the other members reach it.</param>
/// <param name="Priority">The higher, the rather it is to lead.</param>
public sealed record MemberSettings(NodeId Name, HostPort Client, HostPort Http, HostPort Remoting, int Priority)
{
    /// <summary>Where it listens for Kafka clients; null if it does not.</summary>
    public HostPort? Kafka { get; init; }

    /// <summary>The address that Kafka clients are told to use. By default it is <see cref="Kafka"/>.</summary>
    public HostPort? KafkaAdvertised { get; init; }

    /// <summary>What the configuration of a new cluster says of it.</summary>
    internal MemberInfo Info => MemberInfo.Founder(Name) with { Remoting = Remoting.ToString(), Client = Client.ToString(), Http = Http.ToString() };
}

/// <summary>Where the log is kept.</summary>
/// <param name="Provider">Akka.Persistence.Sql's name of the database.</param>
/// <param name="ConnectionString">How to reach it.</param>
/// <param name="Table">This node's own table there.</param>
internal sealed record JournalSettings(string Provider, string ConnectionString, string Table)
{
    /// <summary>SQLite as Akka.Persistence.Sql calls it.</summary>
    public const string Sqlite = "SQLite.MS";

    /// <summary>PostgreSQL as Akka.Persistence.Sql calls it.</summary>
    public const string PostgreSql = "PostgreSQL";

    /// <summary>Whether it is in the node's folder, as segment files or as a SQLite file.</summary>
    public bool IsFile => Provider.StartsWith("SQLite", StringComparison.Ordinal);

    /// <summary>Whether Akka.Persistence.Sql writes the file too, and not ActorCluster's own plugin.</summary>
    public bool IsFileOfSqlPlugin { get; init; }

    /// <summary>Whether ActorCluster's own plugin writes it.</summary>
    public bool IsBuiltIn => IsFile && !IsFileOfSqlPlugin;

    /// <summary>Whether the node's logs are in segment files. The SQLite file is then only for an application's own actors.</summary>
    internal bool IsSegments { get; init; }

    /// <summary>A database server from which the node moves its journal into its folder; otherwise null.</summary>
    internal JournalSettings? Earlier { get; init; }

    internal bool IsPostgreSql => Provider.StartsWith(PostgreSql, StringComparison.Ordinal);

    /// <summary>Whether the table's name needs quotes, which Akka.Persistence.Sql leaves out where it makes one.</summary>
    internal bool IsQuotedTable => Table.Any(letter => !char.IsAsciiLetterLower(letter) && !char.IsAsciiDigit(letter) && letter != '_');

    /// <summary>The table is known to exist, so the plugin must not make one.</summary>
    internal bool HasTable { get; init; }

    /// <summary>The SQLite file in a node's folder.</summary>
    internal static JournalSettings InFolder(string dataDirectory) => new(
        Sqlite,
        new Microsoft.Data.Sqlite.SqliteConnectionStringBuilder { DataSource = DataDirectory.JournalFile(dataDirectory) }.ToString(),
        "journal");

    /// <summary>Leaves out the connection string, which can hold a password.</summary>
    public override string ToString() => $"{nameof(JournalSettings)} {{ Provider = {Provider}, Table = {Table} }}";
}

/// <summary>Consensus: timing in ticks, and the sizes that bound a batch.</summary>
/// <param name="Tick">The length of one tick.</param>
/// <param name="HeartbeatTicks">A leader without news sends a heartbeat after this many ticks.</param>
/// <param name="ElectionTimeoutTicksMin">A follower waits at least this long for its leader.</param>
/// <param name="ElectionTimeoutTicksMax">And at most this long; the length is drawn anew each time.</param>
/// <param name="MaxAppendBytes">One message to a follower carries at most this many bytes of commands, or one command.</param>
/// <param name="MaxInflightAppends">Messages to a follower under way at a time.</param>
/// <param name="MaxInflightBytes">No further one goes to a follower while so many bytes of commands are under way to it.</param>
/// <param name="MaxUncommittedBytes">A leader refuses commands beyond so many bytes that are appended, or wait to be, and are not committed.</param>
/// <param name="MaxFlushStall">A leader whose journal has not ended a write for so long hands its part over.</param>
/// <param name="CatchUpBytesPerSecond">While clients write, what the others have committed is sent so fast, at least, to one that is behind it.</param>
/// <param name="MaxBatchBytes">One entry of the journal holds at most this many bytes of commands, or one command.</param>
/// <param name="Compaction">What the log keeps once there is a snapshot, and how one travels.</param>
/// <param name="Time">What may be concluded from clocks.</param>
internal sealed record RaftSettings(
    TimeSpan Tick,
    int HeartbeatTicks,
    int ElectionTimeoutTicksMin,
    int ElectionTimeoutTicksMax,
    int MaxAppendBytes,
    int MaxInflightAppends,
    long MaxInflightBytes,
    long MaxUncommittedBytes,
    TimeSpan MaxFlushStall,
    long CatchUpBytesPerSecond,
    int MaxBatchBytes,
    CompactionOptions Compaction,
    TimeOptions Time)
{
    /// <summary>The most weight of compacted entries that the journal holds for lagging readers.</summary>
    internal long MaxHoldBytes { get; init; }

    /// <summary>How long it holds an entry at most.</summary>
    internal TimeSpan MaxHoldAge { get; init; }

    /// <summary>The rules' measures.</summary>
    public RaftOptions Options => new(
        ElectionTimeoutTicksMin, ElectionTimeoutTicksMax, HeartbeatTicks, MaxAppendBytes, MaxInflightAppends, MaxInflightBytes, MaxUncommittedBytes,
        (int)Math.Max(1, MaxFlushStall / Tick), (long)Math.Max(1, CatchUpBytesPerSecond * Tick.TotalSeconds), Compaction)
    {
        Time = Time,
    };
}

/// <summary>When the state is written out, so that the log before it can be forgotten: after so much was applied since the last time.</summary>
/// <param name="Entries">Entries, or…</param>
/// <param name="Bytes">…bytes of commands.</param>
internal sealed record SnapshotSettings(int Entries, long Bytes);

/// <summary>Limits of what clients ask for.</summary>
/// <param name="Timeout">A request that has no answer after this long is told so.</param>
/// <param name="MaxBytes">The largest command.</param>
/// <param name="MaxWaiting">Commands that wait at one node for their answer; more are refused.</param>
/// <param name="MaxWaitingBytes">Bytes of all these commands together.</param>
/// <param name="MaxOperations">Comparisons, and operations in one branch, of a transaction on keys.</param>
internal sealed record RequestSettings(TimeSpan Timeout, int MaxBytes, int MaxWaiting, long MaxWaitingBytes, int MaxOperations)
{
    /// <summary>Open streams on one HTTP/2 connection. Programs that make these settings themselves get the highest limit.</summary>
    internal int MaxStreams { get; init; } = 100_000;
}

/// <summary>Topics and consumer groups.</summary>
/// <param name="RedeliverAfter">Events handed to a group's member and not acknowledged for this long are handed out again.</param>
/// <param name="MaxFetchEvents">One fetch hands out at most this many events.</param>
/// <param name="MaxFetchBytes">And at most this many bytes of them, or one event.</param>
internal sealed record EventSettings(TimeSpan RedeliverAfter, int MaxFetchEvents, int MaxFetchBytes)
{
    /// <summary>No topic is created while there are so many; 0: no limit.</summary>
    internal int MaxTopics { get; init; }

    /// <summary>The same for the consumer groups of all topics together.</summary>
    internal int MaxGroups { get; init; }

    /// <summary>The secrets that web hooks can name.</summary>
    internal IReadOnlyDictionary<string, SecretSource> Secrets { get; init; } = new Dictionary<string, SecretSource>();
}

/// <summary>Sagas.</summary>
/// <param name="Definitions">JSON files with the definitions of sagas whose steps are HTTP calls; absolute.</param>
/// <param name="MaxAttempts">An action is tried this many times before the saga is undone.</param>
/// <param name="BackoffMin">The wait before the second attempt; it doubles from there.</param>
/// <param name="BackoffMax">The longest wait.</param>
/// <param name="StepTimeout">One attempt may take this long.</param>
internal sealed record SagaSettings(
    IReadOnlyList<string> Definitions, int MaxAttempts, TimeSpan BackoffMin, TimeSpan BackoffMax, TimeSpan StepTimeout)
{
    /// <summary>A compensation is tried again for this long before the saga is stuck. A day, for programs that make these settings themselves.</summary>
    public TimeSpan CompensateFor { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Completed and compensated sagas are deleted after this time; zero: never.</summary>
    public TimeSpan KeepEnded { get; init; }

    /// <summary>No client starts a saga while so many are neither completed nor compensated; 0: no limit.</summary>
    internal int MaxUnfinished { get; init; }

    /// <summary>So many sagas of one definition have an actor at once.</summary>
    internal int MaxActive { get; init; } = int.MaxValue;

    internal IReadOnlyDictionary<string, SecretSource> Secrets { get; init; } = new Dictionary<string, SecretSource>();
}

/// <summary>Keys and their history.</summary>
/// <param name="KeepRevisions">How many revisions can be read; 0: all that no client has compacted.</param>
internal sealed record KeySettings(int KeepRevisions)
{
    /// <summary>Puts are refused while all kept versions take more than this; 0: more than 40 % of the heap's limit.</summary>
    public long QuotaBytes { get; init; }

    /// <summary>How often an idle watch that asks for it is told the revision. The default of reference.conf.</summary>
    public TimeSpan WatchProgressInterval { get; init; } = TimeSpan.FromMinutes(10);
}

/// <summary>Counters, flags, sets and maps that every node changes by itself.</summary>
/// <param name="MaxBytes">The largest of them.</param>
internal sealed record SharedSettings(int MaxBytes);

/// <summary>Circuit breakers: one for each dependency, by its name.</summary>
/// <param name="Default">For a dependency without settings of its own.</param>
/// <param name="ByName">A dependency's own settings.</param>
internal sealed record BreakerSettings(BreakerRule Default, IReadOnlyDictionary<string, BreakerRule> ByName)
{
    /// <summary>What holds for a dependency.</summary>
    public BreakerRule For(string dependency) => ByName.GetValueOrDefault(dependency, Default);
}

/// <summary>When a circuit breaker opens, and for how long.</summary>
/// <param name="MaxFailures">It opens after this many failures within <paramref name="FailureWindow"/>.</param>
/// <param name="FailureWindow">Older failures are forgotten.</param>
/// <param name="CallTimeout">A call that takes longer is a failure.</param>
/// <param name="ResetAfter">Open for this long; then one call is let through.</param>
internal sealed record BreakerRule(int MaxFailures, TimeSpan FailureWindow, TimeSpan CallTimeout, TimeSpan ResetAfter)
{
    /// <summary>It opens when this share of the calls within <see cref="FailureWindow"/> has failed, from 0 to 1; <see cref="MaxFailures"/> is without effect then. 0: it counts failures.</summary>
    public double FailureRatio { get; init; }

    /// <summary>With fewer calls within <see cref="FailureWindow"/> no share opens it.</summary>
    public int MinCalls { get; init; } = 10;

    /// <summary>A call that takes this long is slow. Zero: none is.</summary>
    public TimeSpan SlowCall { get; init; }

    /// <summary>It opens when this share of the calls within <see cref="FailureWindow"/> was slow, from 0 to 1.</summary>
    public double SlowRatio { get; init; } = 1;

    /// <summary>So many calls may be under way. 0: any number.</summary>
    public int MaxConcurrent { get; init; }

    /// <summary>The time for which it is open doubles with each opening in a row, up to this. Zero: it is always <see cref="ResetAfter"/>.</summary>
    public TimeSpan MaxResetAfter { get; init; }

    /// <summary>Whether a success makes it forget the earlier failures.</summary>
    internal bool CountsInARow { get; init; }

    /// <summary>Whether it has to know how many calls there were.</summary>
    internal bool CountsCalls => FailureRatio > 0 || SlowCall > TimeSpan.Zero;
}

/// <summary>This node's own log lines.</summary>
/// <param name="Level">DEBUG, INFO, WARNING or ERROR.</param>
/// <param name="File">A file that gets them too, relative to the node's folder; null for none.</param>
internal sealed record LogSettings(string Level, string? File);
