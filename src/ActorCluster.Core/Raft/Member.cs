using ActorCluster.Core.Raft.Log;
using ActorCluster.Core.Raft.Membership;
using ActorCluster.Core.Raft.Time;

namespace ActorCluster.Core.Raft;

/// <summary>
/// The state of a member that survives role changes: its identity, the state that it has sent to the journal, and its commit index.
/// </summary>
/// <param name="self">The member's name.</param>
/// <param name="recovered">The state recovered from its journal.</param>
/// <param name="newest">The newest snapshot on its disk, from which its state machine starts.</param>
/// <param name="options">Timeouts and limits.</param>
/// <param name="seed">The seed for its random numbers.</param>
internal sealed class Member(NodeId self, PersistedState recovered, SnapshotInfo? newest, RaftOptions options, ulong seed)
{
    private readonly ulong _id = recovered.IdOf(self);
    private Configuration? _checkedConfiguration;

    public NodeId Self => self;

    public RaftOptions Options => options;

    public RaftLog Log => recovered.Log;

    /// <summary>The term and the vote. The step that changes them also sends the change to the journal.</summary>
    public HardState HardState { get; set; } = recovered.HardState;

    public LogIndex Commit { get; private set; } = newest?.Last.Index ?? LogIndex.Zero;

    /// <summary>The newest snapshot on this member's disk.</summary>
    public SnapshotInfo? Newest { get; private set; } = newest;

    /// <summary>The snapshot that this member is receiving from a leader, if any.</summary>
    public IncomingSnapshot? Incoming { get; set; }

    /// <summary>Collects the outputs of the current step.</summary>
    public OutputBuilder Outputs { get; } = new();

    public Configuration Configuration => Log.Configuration;

    /// <summary>
    /// An entry that this member had applied before it started, while its log still ends before that entry; otherwise null.
    /// </summary>
    public EntryId? Missing => recovered.Applied.CompareTo(Log.Last) > 0 ? recovered.Applied : null;

    /// <summary>This member's clock and the state that depends on it.</summary>
    public MemberTime Time { get; } = new(options, recovered.HardState, seed);

    /// <summary>The identity that this member sends with its messages; the default value if its journal records no start.</summary>
    public MemberIdentity Identity { get; } = recovered.KnownPeers.IdentityOf(recovered.IdOf(self));

    /// <summary>The identities of the peers that this member has met.</summary>
    public PeerIdentityTracker Identities => field ??= new(recovered.KnownPeers, Disk);

    /// <summary>Why this member must stop because its data is wrong; null if no such problem is known.</summary>
    public Refusal? Refused { get; set; } = CheckOwnDataId(self, recovered.IdOf(self), recovered);

    /// <summary>
    /// Whether this member has sent <see cref="Hello"/> since it started. True from the start if it has no data ID to announce.
    /// </summary>
    public bool HasGreeted { get; set; } = recovered.KnownPeers.DataId == Guid.Empty;

    /// <summary>The identity of the sender of the message being handled; the default value if the message carries none.</summary>
    public MemberIdentity SenderIdentity { get; set; }

    /// <summary>The index of a configuration that omits this member, once its removal is known to be committed.</summary>
    public LogIndex? RemovedAt { get; private set; }

    /// <summary>
    /// Whether this member's own log does not yet list it as a member. A newcomer grants no votes, because an earlier member with the same
    /// name may have voted in the same term. Only the entry that added this member prevents a second vote: no candidate of that term has
    /// the entry, so their logs are not up to date.
    /// </summary>
    public bool IsNewcomer => Log.LastConfigurationWith(self, _id) is null;

    /// <summary>
    /// Whether this member may become a candidate. A voter may. So may a voter that the latest configuration in its log removes, until the
    /// removal is known to be committed, because it may be the only member that can commit the removal (thesis §4.2.2). Its own vote does
    /// not count in that case.
    /// </summary>
    public bool CanCampaign => RemovedAt is null && Missing is null
        && (IsVoterIn(Configuration) || (Configuration.Find(self) is null && IsVoterIn(Log.ConfigurationBefore)));

    /// <summary>
    /// Whether this member is a voter in a configuration, by both name and ID. A member that was added again under its old name finds that
    /// name in old configurations while it catches up, but those refer to the earlier member.
    /// </summary>
    private bool IsVoterIn(Configuration configuration) => configuration.IsVoter(self) && configuration.Find(self)!.Id == _id;

    public DiskProgress Disk { get; } = new(recovered.Log.Last);

    /// <summary>
    /// Whether this member would wait out its lease promises if it restarted from the state now on its disk. Until then, it gives promises
    /// only in replies that wait for the disk.
    /// </summary>
    public bool KeepsPromises { get; private set; } = MemberTime.MayHavePromised(recovered.HardState);

    private Rng Rng { get; } = new(seed);

    /// <summary>
    /// Picks a new random election timeout, so that split votes do not repeat (§5.2). The timeout is longer if another voter has a higher
    /// priority, so that the other voter starts its election first if it can.
    /// </summary>
    public int DrawElectionTimeout()
    {
        var timeout = Rng.Between(options.MinElectionTimeoutTicks, options.MaxElectionTimeoutTicks);
        return Configuration.Voters.Any(HasHigherPriority)
            ? timeout + (options.MaxElectionTimeoutTicks - options.MinElectionTimeoutTicks)
            : timeout;
    }

    /// <summary>Whether another member has a higher leadership priority than this one.</summary>
    public bool HasHigherPriority(NodeId other) => options.PriorityOf(other) > options.PriorityOf(self);

    /// <summary>
    /// A short election timeout for when the leader is known to be gone. Each voter gets a different one: voters go in order of priority,
    /// and those of equal priority in order of name, starting after the lost leader. Random timeouts would sometimes be equal, and a split
    /// vote costs another full election timeout.
    /// </summary>
    public int StaggeredTimeout(NodeId? lost)
    {
        var voters = Configuration.Voters;
        var rank = voters.Count(voter => voter != lost
            && (HasHigherPriority(voter) || (options.PriorityOf(voter) == options.PriorityOf(self) && Place(voter) < Place(self))));
        return Math.Min(1 + (rank * Math.Max(1, options.MinElectionTimeoutTicks / 5)), options.MinElectionTimeoutTicks);

        int Place(NodeId voter)
        {
            var before = voters.Count(other => other.CompareTo(voter) < 0)
                - (lost is { } gone ? voters.Count(other => other.CompareTo(gone) <= 0) : 0);
            return before < 0 ? before + voters.Count : before;
        }
    }

    /// <summary>
    /// The first election timeout after bootstrap. It leaves time for all voters to meet, which takes one journal write on each. After that
    /// the voters take turns as in <see cref="StaggeredTimeout"/>.
    /// </summary>
    public int FirstTimeout() => (options.MinElectionTimeoutTicks / 5) + StaggeredTimeout(null);

    /// <summary>Appends entries to the log, replacing any entries after the event's previous entry.</summary>
    public void Append(JournalEvent.EntriesAppended appended)
    {
        if (appended.Previous.Index < Commit)
        {
            throw Violation(4, $"entries after {appended.Previous} would replace what is committed");
        }

        Log.Apply(appended);
        Outputs.Append(appended);
    }

    /// <summary>
    /// Compacts the log once a snapshot of committed entries is on this member's disk. The log keeps its tail and the entries that the
    /// snapshot does not cover (§7).
    /// </summary>
    /// <param name="snapshot">The snapshot.</param>
    /// <param name="needed">
    /// A follower still needs the entries after this index. The log keeps them unless they exceed
    /// <see cref="CompactionOptions.HeldBytes"/>.
    /// </param>
    /// <param name="dropsTail">Whether the tail is cut to a few entries.</param>
    /// <param name="dropsThrough">The tail begins after this entry at the earliest.</param>
    public void Compact(SnapshotInfo snapshot, LogIndex? needed = null, bool dropsTail = false, LogIndex dropsThrough = default)
    {
        // Ignored: a newer snapshot from the leader was installed while this one was being written.
        if (snapshot.Last.Index < Log.Base.Index)
        {
            return;
        }

        if (snapshot.Last.Index > Commit || !Log.Holds(snapshot.Last))
        {
            throw Violation(12, $"{snapshot} is of something else than what is committed here");
        }

        if (Newest is { } known && known.Last.Index >= snapshot.Last.Index)
        {
            return;
        }

        Newest = snapshot;
        var tail = Log.TailBegin(dropsTail ? options.Compaction with { TailEntries = 100, TailBytes = 64 << 10 } : options.Compaction);
        tail = tail < dropsThrough ? dropsThrough : tail;
        var end = tail < snapshot.Last.Index ? tail : snapshot.Last.Index;
        if (needed is { } held && held < end && held >= Log.Base.Index && Log.IsWithin(held, options.Compaction.HeldBytes))
        {
            end = held;
        }

        if (end <= Log.Base.Index)
        {
            return;
        }

        var compacted = new JournalEvent.Compacted(Log.IdAt(end), Log.ConfigurationAt(end), HardState, recovered.MemberId)
        {
            Met = recovered.KnownPeers.Events,
        };
        Log.Compact(compacted);
        Outputs.Append(compacted);
    }

    /// <summary>
    /// Replaces the log with the leader's snapshot, which is already on this member's disk. Used if the log lacks the snapshot's last entry
    /// (§7).
    /// </summary>
    public void Install(SnapshotInfo snapshot)
    {
        var last = snapshot.Last;
        if (last.Index <= Commit)
        {
            throw Violation(4, $"{snapshot} would replace what is committed");
        }

        var installed = new JournalEvent.SnapshotInstalled(snapshot.Id, snapshot.At);
        Log.Install(installed);
        Outputs.Append(installed);
        Newest = snapshot;
        CommitThrough(last.Index);
        Outputs.Restore(snapshot);
    }

    /// <summary>Advances the commit index, and checks whether a newly committed configuration removes this member.</summary>
    public void CommitThrough(LogIndex index)
    {
        if (index < Commit || index > Log.Last.Index)
        {
            throw Violation(5, $"the commit index would go from {Commit} to {index}");
        }

        Commit = index;
        if (Configuration == _checkedConfiguration || Log.ConfigurationIndex > Commit)
        {
            return;
        }

        _checkedConfiguration = Configuration;
        if (Configuration.Find(self)?.Id != _id)
        {
            HearOfRemoval(Log.IdAt(Log.ConfigurationIndex));
        }
    }

    /// <summary>
    /// Handles a notice that this member was removed. Ignores the notice if it answers a late request from another member with the same
    /// name.
    /// </summary>
    public void HearOfRemoval(NotAMember gone)
    {
        if (gone.Member == 0 || gone.Member == _id)
        {
            HearOfRemoval(gone.Configuration);
        }
    }

    /// <summary>
    /// Handles a committed configuration that omits this member. That means removal only if this member's log lists it in an earlier
    /// configuration; otherwise the member may have been added later and not know it yet.
    /// </summary>
    public void HearOfRemoval(EntryId configuration)
    {
        // Compare terms first: the known configuration may have a higher index, in an uncommitted log of an earlier term.
        if (Log.LastConfigurationWith(self, _id) is { } known && Log.IdAt(known).CompareTo(configuration) < 0)
        {
            RemovedAt ??= configuration.Index;
        }
    }

    /// <summary>Records that the journal has persisted everything through an entry.</summary>
    public void Flushed(EntryId last)
    {
        Disk.Confirm(last);
        KeepsPromises |= Disk.IsFlushed && MemberTime.MayHavePromised(HardState);
    }

    /// <summary>
    /// Returns a refusal if the configuration in this member's own log lists it with a different data ID than its journal has.
    /// </summary>
    private static Refusal? CheckOwnDataId(NodeId self, ulong id, PersistedState recovered)
    {
        var knownPeers = recovered.KnownPeers;
        if (knownPeers.DataId == Guid.Empty || recovered.Log.Configuration.Find(self) is not { } info
            || info.Id != id || info.DataId == Guid.Empty || info.DataId == knownPeers.DataId)
        {
            return null;
        }

        return new Refusal(RefusalReason.OtherData, self, new MemberIdentity(knownPeers.ClusterId, id, info.DataId, default));
    }

    public InvariantViolation Violation(int rule, string what) => new(rule, what, ToString());

    public override string ToString() =>
        $"{self}, term {HardState.Term}, vote {HardState.VotedFor?.Name ?? "none"}, {Log}, commit {Commit}";
}
