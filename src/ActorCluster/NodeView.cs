using System.Diagnostics;
using ActorCluster.Auth;
using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Kv;
using ActorCluster.Replication;
using ActorCluster.Telemetry;

namespace ActorCluster;

/// <summary>What a node's actors show of themselves: written by one actor each, read by any thread without asking.</summary>
internal sealed class NodeView(NodeId name)
{
    private const int MaxEras = 32;

    private static readonly TimeSpan WarningLasts = TimeSpan.FromSeconds(10);

    private volatile MemberPart _member = new("recovering", Term.Zero, null, LogIndex.Zero, LogIndex.Zero, Configuration.None, LogIndex.Zero, LogIndex.Zero);
    private volatile StalenessTracker? _staleness;
    private volatile Warning? _warning;
    private volatile IReadOnlyList<Era> _eras = [];
    private volatile Configuration? _lastShown;
    private ulong _clusterId;
    private ulong _memberId;
    private volatile MachinePart _machine = new(EntryId.Zero, 0, 0);
    private volatile StateCounts? _counts;
    private long _committedAt = -1;
    private long _leaderLostAt = Stopwatch.GetTimestamp();
    private Term _lastLed;
    private int _leaderChanges;

    /// <summary>The node.</summary>
    public NodeId Name => name;

    /// <summary>Wakes the live queries of persistent actors.</summary>
    public ActorStores.QuerySignals QuerySignals { get; } = new();

    /// <summary>What can be proved of the age of this node's state; null before the journal is read. Another one with each start of the rules.</summary>
    public StalenessTracker? Staleness { get => _staleness; set => _staleness = value; }

    /// <summary>The cluster's id as the journal has it; 0 before that is read, and where the journal is of a version that did not say it. Written by the member's actor.</summary>
    public ulong ClusterId { get => Volatile.Read(ref _clusterId); set => Volatile.Write(ref _clusterId, value); }

    /// <summary>This member's id as the journal has it; 0 before that is read. Written by the member's actor.</summary>
    public ulong MemberId { get => Volatile.Read(ref _memberId); set => Volatile.Write(ref _memberId, value); }

    /// <summary>The configurations that are committed here and not joint, the last ones, in their order. Written by the role's actor.</summary>
    public IReadOnlyList<Era> Eras => _eras;

    /// <summary>Called after <see cref="Eras"/> has changed.</summary>
    public Action? ErasChanged { get; set; }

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
    public MachinePart Machine { get => _machine; set => _machine = value; }

    /// <summary>What can be counted in the state that entries are applied to; null before there is one. Written by the state machine's actor.</summary>
    public StateCounts? Counts { get => _counts; set => _counts = value; }

    /// <summary>The changes of keys, for watches. Written by the state machine's actor.</summary>
    public KeyFeed KeyFeed { get; } = new();

    /// <summary>When leases run out; used under its own lock. Written by the state machine's actor.</summary>
    public LeaseDeadlines LeaseDeadlines { get; } = new();

    /// <summary>How much room the keys take. Written by the state machine's actor.</summary>
    public KeySpace KeySpace { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new(0, []);

    /// <summary>Whether the disk has refused the last snapshot. Written by the state machine's actor.</summary>
    public bool HasSnapshotFailed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Why this node still has no cluster; otherwise null. Written by the bootstrap's actor.</summary>
    public string? BootstrapObstacle { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Which writes the only voter has found lost at this start; otherwise null. Written by the member's actor.</summary>
    public string? JournalLoss { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Users and roles.</summary>
    public AuthView Auth { get; } = new();

    /// <summary>Where the state keeps ended sagas; null: in memory. Used by the state machine's actor alone.</summary>
    public Core.Sagas.ISagaArchive? SagaArchive { get; init; }

    /// <summary>How long the journal takes to have a batch on disk.</summary>
    public DurationHistogram Writes { get; } = new();

    /// <summary>How long the state machine takes to apply a batch.</summary>
    public DurationHistogram Applies { get; } = new();

    /// <summary>When the commit index last moved, by the scheduler's clock; null before it has. Written by the role's actor.</summary>
    public TimeSpan? CommittedAt
    {
        get => Volatile.Read(ref _committedAt) is >= 0 and var ticks ? new TimeSpan(ticks) : null;
        set => Volatile.Write(ref _committedAt, value?.Ticks ?? -1);
    }

    /// <summary>In how many terms this node has known a leader.</summary>
    public int LeaderChanges => Volatile.Read(ref _leaderChanges);

    /// <summary>A term has a leader. Called by the role's actor.</summary>
    public void Led(Term term)
    {
        if (term > _lastLed)
        {
            _lastLed = term;
            Volatile.Write(ref _leaderChanges, _leaderChanges + 1);
        }
    }

    /// <summary>Something that a person should look at; it is shown for a while after it was last noticed.</summary>
    /// <param name="text">What, and what to do.</param>
    /// <param name="now">By the scheduler's clock.</param>
    public void Warn(string text, TimeSpan now) => _warning = new Warning(text, now + WarningLasts);

    /// <summary>The log is committed through an index.</summary>
    public void Show(RaftLog log, LogIndex committed)
    {
        if (ReferenceEquals(log.Configuration, _lastShown) || log.ConfigurationIndex > committed)
        {
            return;
        }

        var later = Era.CommittedAfter(log, committed, _eras.Count == 0 ? LogIndex.Zero : _eras[^1].Index);
        if (later.Count > 0)
        {
            _eras = [.. _eras.Concat(later).TakeLast(MaxEras)];
            ErasChanged?.Invoke();
        }

        _lastShown = log.Configuration;
    }

    /// <summary>The last members that are known to be committed. <see cref="Eras"/> are at least as new.</summary>
    public Configuration CommittedMembers => _lastShown ?? Configuration.None;

    /// <param name="now">By the scheduler's clock.</param>
    public NodeStatus Status(TimeSpan now)
    {
        var (member, machine) = (_member, _machine);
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
            Warnings = [.. Warnings(now, machine.StuckSagas)],
        };
    }

    /// <summary>After a restart the state is ahead of what the rules know to be committed.</summary>
    public static LogIndex Committed(MemberPart member, MachinePart machine) =>
        member.Commit > machine.Applied.Index ? member.Commit : machine.Applied.Index;

    private IEnumerable<string> Warnings(TimeSpan now, int stuckSagas)
    {
        if (_warning is { } warning && now < warning.Until)
        {
            yield return warning.Text;
        }

        if (BootstrapObstacle is { } obstacle)
        {
            yield return obstacle;
        }

        if (JournalLoss is { } loss)
        {
            yield return loss;
        }

        if (_member.Missing is { } missing)
        {
            yield return $"the journal lacks entry {missing}, which this node had applied, so it elects only a member that has it. "
                + "If none has, stop all nodes and restore the fullest backup that 'actorcluster snapshot salvage --force' makes of them";
        }

        if (HasSnapshotFailed)
        {
            yield return "the last snapshot could not be written, so the log grows in memory and on disk: the node's log says why";
        }

        if (stuckSagas > 0)
        {
            yield return $"{(stuckSagas == 1 ? "1 saga is" : $"{stuckSagas} sagas are")} stuck: 'actorcluster saga list --status stuck' lists them";
        }
    }

    internal sealed record MemberPart(
        string Role, Term Term, NodeId? Leader, LogIndex Last, LogIndex Commit, Configuration Configuration, LogIndex Base, LogIndex Snapshot)
    {
        /// <summary>The rules of this member while it leads.</summary>
        public Leader? Leads { get; init; }

        /// <inheritdoc cref="Core.Raft.Role.Missing"/>
        public EntryId? Missing { get; init; }
    }

    private sealed record Warning(string Text, TimeSpan Until);

    internal sealed record MachinePart(EntryId Applied, long Revision, int StuckSagas)
    {
        /// <summary>The latest time of any command so far.</summary>
        public long UnixMs { get; init; }
    }
}
