using System.Diagnostics;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Telemetry;

namespace ActorCluster.View;

/// <summary>
/// The state that a node's actors publish. Any thread can read it without sending a message. Only the nested writers
/// change it, and each writer has one owner.
/// </summary>
internal sealed partial class NodeView(NodeId name)
{
    private static readonly TimeSpan WarningDuration = TimeSpan.FromSeconds(10);

    private volatile MemberPart _member =
        new("recovering", Term.Zero, null, LogIndex.Zero, LogIndex.Zero, Configuration.None, LogIndex.Zero, LogIndex.Zero);
    private volatile Warning? _warning;
    private volatile string? _leaderOfOthers;
    private volatile IReadOnlyList<Era> _eras = [];
    private volatile Configuration? _committedMembers;
    private long _committedAt = -1;
    private long _leaderLostAt = Stopwatch.GetTimestamp();
    private int _leaderChanges;
    private int _installedSnapshots;

    /// <summary>The node's name.</summary>
    public NodeId Name => name;

    /// <summary>Wakes the live queries of persistent actors.</summary>
    public QuerySignals QuerySignals { get; } = new();

    /// <summary>
    /// Proves a bound on the age of this node's state; null until the journal is read. Replaced each time the rules start.
    /// </summary>
    public StalenessTracker? Staleness { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Whether this member has founded its log since it started, and without a backup.</summary>
    public bool HasFoundedEmptyLog { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>
    /// The cluster's ID from the journal; 0 until the journal is read, or if it comes from a release that did not record the ID. Written by
    /// the member's actor.
    /// </summary>
    public ulong ClusterId { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>This member's ID from the journal; 0 until the journal is read. Written by the member's actor.</summary>
    public ulong MemberId { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The most recent committed configurations that are not joint, oldest first. Written by the role's actor.</summary>
    public IReadOnlyList<Era> Eras => _eras;

    /// <summary>Raised after <see cref="Eras"/> has changed.</summary>
    public event Action? ErasChanged;

    /// <summary>The role, the term and the log's bounds.</summary>
    public MemberPart Member => _member;

    /// <summary>Whether this node is the log's only member, and so has the only copy.</summary>
    public bool IsAlone => _member.Configuration.Members is [var only] && only.Name == name;

    /// <summary>How long this node has known no leader; zero while it knows one.</summary>
    public TimeSpan WithoutLeader => _member.Leader is null ? Stopwatch.GetElapsedTime(Volatile.Read(ref _leaderLostAt)) : TimeSpan.Zero;

    /// <summary>Written by the state machine's actor.</summary>
    public MachinePart Machine { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } =
        new(EntryId.Zero, 0);

    /// <summary>
    /// The counts of the state machine's current state; null until there is a state. Written by the state machine's actor.
    /// </summary>
    public StateCounts? Counts { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The changes of keys, for watches. Written by the state machine's actor.</summary>
    public KeyFeed KeyFeed { get; } = new();

    /// <summary>The deadlines of leases, guarded by their own lock. Written by the state machine's actor.</summary>
    public LeaseDeadlines LeaseDeadlines { get; } = new();

    /// <summary>How much room the keys take. Written by the state machine's actor.</summary>
    public KeySpace KeySpace { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = new(0, []);

    /// <summary>Whether the last snapshot could not be written. Written by the state machine's actor.</summary>
    public bool HasSnapshotFailed { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The last entry of the snapshot that is being written; 0 if there is none.</summary>
    public long SnapshotInProgress { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>How many snapshots have failed since the start.</summary>
    public int SnapshotFailures { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The log's named space; null for the default space.</summary>
    public string? SpaceName { get; init; }

    /// <summary>Describes the fault if this node has no leader while other members have one; otherwise null.</summary>
    public string? BrokenLink => _member.Leader is null && _leaderOfOthers is { } leader
        ? $"this node does not hear the leader {leader}, but other members do: check the network between {name} and {leader}"
        : null;

    /// <summary>The advice for a request that has found no leader; null if the general one applies.</summary>
    public string? LeaderAdvice => BrokenLink ?? (SpaceName is null
        ? null
        : $"space '{SpaceName}' needs a majority of its replicas, or this node is cut off from them (see 'actorcluster space list'; "
            + "if they are lost for good, 'actorcluster space rebuild')");

    /// <summary>Users and roles.</summary>
    public AuthView Auth { get; init; } = new();

    public StateDamage Damage { get; init; } = new();

    /// <summary>The things that this replica keeps in the heap, those of its state included.</summary>
    public HeapTally Heap { get; } = new();

    /// <summary>The node's limit for the <see cref="Heap"/> of all replicas.</summary>
    public HeapBudget HeapBudget { get; init; } = new(long.MaxValue / 2);

    /// <summary>This replica's part of the node's memory for logs and caches.</summary>
    public BufferBudget.Share Buffers { get; init; } = new BufferBudget(long.MaxValue).Join();

    /// <summary>The heap for recently used keys.</summary>
    public long KeyCacheBytes { get; init; } = Settings.StoreSettings.InMemory.HeapBytes;

    /// <summary>How long the journal takes to write a batch to disk.</summary>
    public DurationHistogram Writes { get; } = new();

    /// <summary>How long the state machine takes to apply a batch.</summary>
    public DurationHistogram Applies { get; } = new();

    /// <summary>
    /// When the commit index last advanced, by the scheduler's clock; null if it has not yet. Written by the role's actor.
    /// </summary>
    public TimeSpan? CommittedAt => Volatile.Read(ref _committedAt) is >= 0 and var ticks ? new TimeSpan(ticks) : null;

    /// <summary>The number of terms in which this node has known a leader.</summary>
    public int LeaderChanges => Volatile.Read(ref _leaderChanges);

    /// <summary>The number of leaders' snapshots that have replaced this node's log since its start.</summary>
    public int InstalledSnapshots => Volatile.Read(ref _installedSnapshots);

    /// <summary>Shows a warning in the status for <see cref="WarningDuration"/>, in place of the previous one.</summary>
    /// <param name="text">The problem, and what to do about it.</param>
    /// <param name="now">The current time, by the scheduler's clock.</param>
    public void Warn(string text, TimeSpan now) => _warning = new Warning(text, now + WarningDuration);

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
