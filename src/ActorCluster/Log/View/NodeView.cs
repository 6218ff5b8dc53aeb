using System.Diagnostics;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Telemetry;

namespace ActorCluster;

/// <summary>
/// The state that a node's actors publish. Each value is written by one actor, and any thread can read it without sending a message.
/// </summary>
internal sealed class NodeView(NodeId name)
{
    private const int MaxEras = 32;

    private static readonly TimeSpan WarningDuration = TimeSpan.FromSeconds(10);

    private volatile MemberPart _member =
        new("recovering", Term.Zero, null, LogIndex.Zero, LogIndex.Zero, Configuration.None, LogIndex.Zero, LogIndex.Zero);
    private volatile Warning? _warning;
    private volatile IReadOnlyList<Era> _eras = [];
    private volatile Configuration? _committedMembers;
    private long _committedAt = -1;
    private long _leaderLostAt = Stopwatch.GetTimestamp();
    private Term _lastTermWithLeader;
    private int _leaderChanges;

    /// <summary>The node's name.</summary>
    public NodeId Name => name;

    /// <summary>Where Kafka clients reach this node; null while it does not serve them.</summary>
    public string? KafkaAddress { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Wakes the live queries of persistent actors.</summary>
    public QuerySignals QuerySignals { get; } = new();

    /// <summary>
    /// Proves a bound on the age of this node's state; null until the journal is read. Replaced each time the rules start.
    /// </summary>
    public StalenessTracker? Staleness { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>
    /// The cluster's ID from the journal; 0 until the journal is read, or if it comes from a release that did not record the ID. Written by
    /// the member's actor.
    /// </summary>
    public ulong ClusterId { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>This member's ID from the journal; 0 until the journal is read. Written by the member's actor.</summary>
    public ulong MemberId { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The most recent committed configurations that are not joint, oldest first. Written by the role's actor.</summary>
    public IReadOnlyList<Era> Eras => _eras;

    /// <summary>Called after <see cref="Eras"/> has changed.</summary>
    public Action? ErasChanged { get; set; }

    /// <inheritdoc cref="RaftOptions.MayAddVoter"/>
    public Func<Configuration, bool> MayAddVoter { get; set; } = static _ => true;

    /// <summary>Written by the member's actor.</summary>
    public MemberPart Member
    {
        get => _member;
        set
        {
            if (value.Leader is null && _member.Leader is not null)
            {
                Volatile.Write(ref _leaderLostAt, Stopwatch.GetTimestamp());
            }

            _member = value;
        }
    }

    /// <summary>How long this node has known no leader; zero while it knows one.</summary>
    public TimeSpan WithoutLeader => _member.Leader is null ? Stopwatch.GetElapsedTime(Volatile.Read(ref _leaderLostAt)) : TimeSpan.Zero;

    /// <summary>Written by the state machine's actor.</summary>
    public MachinePart Machine { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new(EntryId.Zero, 0);

    /// <summary>
    /// The counts of the state machine's current state; null until there is a state. Written by the state machine's actor.
    /// </summary>
    public StateCounts? Counts { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The changes of keys, for watches. Written by the state machine's actor.</summary>
    public KeyFeed KeyFeed { get; } = new();

    /// <summary>The deadlines of leases, guarded by their own lock. Written by the state machine's actor.</summary>
    public LeaseDeadlines LeaseDeadlines { get; } = new();

    /// <summary>Admits the commands that the state machine proposes in the latest log format.</summary>
    public IReplica? Replica { get; set; }

    /// <summary>How much room the keys take. Written by the state machine's actor.</summary>
    public KeySpace KeySpace { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new(0, []);

    /// <summary>Whether the last snapshot could not be written. Written by the state machine's actor.</summary>
    public bool HasSnapshotFailed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The last entry of the snapshot that is being written; 0 if there is none.</summary>
    public long SnapshotInProgress { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The member takes no more entries while committed ones of this weight wait in memory.</summary>
    public long MaxBacklogBytes { get; set; } = Settings.HeapLimit.Bytes / 12;

    /// <summary>Why this node has no cluster yet; null if nothing blocks the bootstrap. Written by the bootstrap actor.</summary>
    public string? BootstrapObstacle { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>
    /// Describes the writes that this node, as the only voter, found missing at this start; otherwise null. Written by the member's actor.
    /// </summary>
    public string? JournalLoss { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Names the lost entry for which this member waits; otherwise null.</summary>
    public string? JournalDamage { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Says that the node could not move its journal at this start; otherwise null.</summary>
    public string? JournalMoveProblem { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The log's named space; null for the default space.</summary>
    public string? SpaceName { get; init; }

    /// <summary>In a named space, the advice for a request that has found no leader; otherwise null.</summary>
    public string? SpaceAdvice => SpaceName is null
        ? null
        : $"space '{SpaceName}' needs a majority of its replicas (see 'actorcluster space list'; "
            + "if they are lost for good, 'actorcluster space rebuild')";

    /// <summary>Users and roles.</summary>
    public AuthView Auth { get; init; } = new();

    public StateDamage Damage { get; init; } = new();

    /// <summary>Whether the next snapshot also drops the log's tail, which holds deleted data.</summary>
    public bool DropsTail { get; set; }

    /// <summary>Snapshots drop the log through this entry, because it holds erased events.</summary>
    public LogIndex DropsThrough { get; set; }

    /// <summary>Why erased events cannot be removed from this node's files now; null if nothing is in the way.</summary>
    public string? ErasureProblem { get; set; }

    /// <summary>The things that this replica keeps in the heap, those of its state included.</summary>
    public HeapTally Heap { get; } = new();

    /// <summary>The node's limit for the <see cref="Heap"/> of all replicas.</summary>
    public HeapBudget HeapBudget { get; set; } = new(long.MaxValue / 2);

    public BufferBudget? BufferBudget { get; set; }

    /// <summary>The size of the state's caches. Written by the state machine's actor.</summary>
    public long CacheBytes { get; set; }

    /// <summary>This replica's part of the <see cref="BufferBudget"/>, which writes it.</summary>
    public long BufferBytes { get; set; }

    /// <summary>The heap for recently used keys.</summary>
    public long KeyCacheBytes { get; init; } = Settings.StoreSettings.InMemory.HeapBytes;

    /// <summary>How long the journal takes to write a batch to disk.</summary>
    public DurationHistogram Writes { get; } = new();

    /// <summary>How long the state machine takes to apply a batch.</summary>
    public DurationHistogram Applies { get; } = new();

    /// <summary>
    /// When the commit index last advanced, by the scheduler's clock; null if it has not yet. Written by the role's actor.
    /// </summary>
    public TimeSpan? CommittedAt
    {
        get => Volatile.Read(ref _committedAt) is >= 0 and var ticks ? new TimeSpan(ticks) : null;
        set => Volatile.Write(ref _committedAt, value?.Ticks ?? -1);
    }

    /// <summary>The number of terms in which this node has known a leader.</summary>
    public int LeaderChanges => Volatile.Read(ref _leaderChanges);

    /// <summary>Records that a term has a leader. Called by the role's actor.</summary>
    public void RecordLeader(Term term)
    {
        if (term > _lastTermWithLeader)
        {
            _lastTermWithLeader = term;
            Volatile.Write(ref _leaderChanges, _leaderChanges + 1);
        }
    }

    /// <summary>Shows a warning in the status for <see cref="WarningDuration"/>, in place of the previous one.</summary>
    /// <param name="text">The problem, and what to do about it.</param>
    /// <param name="now">The current time, by the scheduler's clock.</param>
    public void Warn(string text, TimeSpan now) => _warning = new Warning(text, now + WarningDuration);

    /// <summary>Updates <see cref="Eras"/> and <see cref="CommittedMembers"/> once the log's latest configuration is committed.</summary>
    public void UpdateCommittedMembers(RaftLog log, LogIndex committed)
    {
        if (ReferenceEquals(log.Configuration, _committedMembers) || log.ConfigurationIndex > committed)
        {
            return;
        }

        var later = Era.CommittedAfter(log, committed, _eras.Count == 0 ? LogIndex.Zero : _eras[^1].Index);
        if (later.Count > 0)
        {
            _eras = [.. _eras.Concat(later).TakeLast(MaxEras)];
            ErasChanged?.Invoke();
        }

        _committedMembers = log.Configuration;
    }

    /// <summary>The latest configuration that is known to be committed. <see cref="Eras"/> is at least as recent.</summary>
    public Configuration CommittedMembers => _committedMembers ?? Configuration.None;

    /// <param name="now">The current time, by the scheduler's clock.</param>
    public NodeStatus Status(TimeSpan now)
    {
        var (member, machine) = (_member, Machine);
        return new NodeStatus(
            name,
            member.Role == "follower" && member.Configuration.IsLearner(name) ? "learner" : member.Role,
            member.Term,
            member.Leader,
            member.Last,
            Committed(member, machine),
            machine.Applied.Index,
            machine.Revision,
            member.Configuration.Voters,
            member.Configuration.Outgoing,
            member.Configuration.Learners,
            member.Base,
            member.Snapshot)
        {
            Warnings = [.. Warnings(now).OfType<string>()],
        };
    }

    /// <summary>
    /// Returns the commit index or the applied index, whichever is higher. After a restart, the applied index is ahead of the commit index
    /// that the rules know.
    /// </summary>
    public static LogIndex Committed(MemberPart member, MachinePart machine) =>
        member.Commit > machine.Applied.Index ? member.Commit : machine.Applied.Index;

    private string?[] Warnings(TimeSpan now) =>
    [
        _warning is { } warning && now < warning.Until ? warning.Text : null,
        BootstrapObstacle,
        JournalLoss,
        JournalDamage,
        JournalMoveProblem,
        _member.Missing is { } missing
            ? $"the journal lacks entry {missing}, which this node had applied, so it elects only a member that has it. "
                + "If none has, stop all nodes and restore the fullest backup that 'actorcluster snapshot salvage --force' makes of them"
            : null,
        HasSnapshotFailed
            ? "the last snapshot could not be written, so the log grows in memory and on disk: the node's log says why"
            : null,
    ];

    internal sealed record MemberPart(
        string Role,
        Term Term,
        NodeId? Leader,
        LogIndex Last,
        LogIndex Commit,
        Configuration Configuration,
        LogIndex Base,
        LogIndex Snapshot)
    {
        /// <summary>The leader's rules while this member is the leader; otherwise null.</summary>
        public Leader? LeaderRules { get; init; }

        /// <summary>The weight of the entries in memory.</summary>
        public long LogBytes { get; init; }

        /// <inheritdoc cref="Core.Raft.Role.Missing"/>
        public EntryId? Missing { get; init; }
    }

    private sealed record Warning(string Text, TimeSpan Until);

    internal sealed record MachinePart(EntryId Applied, long Revision)
    {
        /// <summary>The latest timestamp of any applied command.</summary>
        public long UnixMs { get; init; }
    }
}
