namespace ActorCluster.Core.Raft;

/// <summary>Timeouts and limits of the Raft rules. Time is counted in ticks; the shell sets the length of a tick.</summary>
/// <param name="MinElectionTimeoutTicks">
/// The minimum election timeout: a follower starts an election after at least this many ticks without a leader's message. A member also
/// refuses to vote for another candidate for this long after it hears from its leader.
/// </param>
/// <param name="MaxElectionTimeoutTicks">
/// The maximum election timeout. A leader that does not hear from a quorum for this long steps down.
/// </param>
/// <param name="HeartbeatTicks">The longest time between two messages from a leader to any member.</param>
/// <param name="MaxAppendBytes">
/// The limit on payload bytes in one append request. A larger entry is still sent, in a request of its own.
/// </param>
/// <param name="MaxInflightAppends">The limit on unanswered append requests with entries, per member.</param>
/// <param name="MaxInflightBytes">
/// The leader sends a member no more entries while the payloads of its unanswered requests total this many bytes.
/// </param>
/// <param name="MaxUncommittedBytes">
/// A leader refuses a command that would raise the payloads it has appended but not yet committed above this many bytes. If there are no
/// such payloads, it takes a command of any size.
/// </param>
/// <param name="MaxFlushStallTicks">
/// A leader whose own disk has not finished a write for this many ticks transfers leadership. It appends nothing in the meantime.
/// </param>
/// <param name="CatchUpBytesPerTick">
/// While clients write, a lagging member is sent at most this many bytes of committed data per tick, or twice the bytes committed in a tick
/// if that is more.
/// </param>
/// <param name="Compaction">The options for log compaction.</param>
internal sealed record RaftOptions(
    int MinElectionTimeoutTicks,
    int MaxElectionTimeoutTicks,
    int HeartbeatTicks,
    int MaxAppendBytes,
    int MaxInflightAppends,
    long MaxInflightBytes,
    long MaxUncommittedBytes,
    int MaxFlushStallTicks,
    long CatchUpBytesPerTick,
    CompactionOptions Compaction)
{
    /// <summary>The lease length and the bound on clock drift.</summary>
    public TimeOptions Time { get; init; } = TimeOptions.None;

    /// <summary>
    /// Leader priorities. A member with a higher priority is preferred as leader; an unlisted member has priority zero. Safety does not
    /// depend on priorities, so members may even have different values.
    /// </summary>
    public IReadOnlyDictionary<NodeId, int> Priorities { get; init; } = new Dictionary<NodeId, int>();

    /// <summary>
    /// How long a member of higher priority must keep up without interruption before the leader transfers leadership to it.
    /// </summary>
    internal int PriorityTransferDelayTicks => 5 * MaxElectionTimeoutTicks;

    /// <summary>
    /// Whether a leader may promote a learner in a configuration. Data that the voters keep beside the log can delay that.
    /// </summary>
    internal Func<Configuration, bool> MayAddVoter { get; init; } = static _ => true;

    /// <summary>Whether the shell responds to <see cref="Output.PageRequests"/>. If not, a member behind the log gets a snapshot.</summary>
    internal bool ReadsJournal { get; init; }

    /// <summary>A member's priority.</summary>
    public int PriorityOf(NodeId member) => Priorities.GetValueOrDefault(member);

    /// <summary>Validates the options together. Returns one sentence per error, or nothing if they are valid.</summary>
    public IEnumerable<string> Errors()
    {
        if (HeartbeatTicks < 1)
        {
            yield return "a heartbeat must take at least one tick";
        }

        if (MinElectionTimeoutTicks < 2 * HeartbeatTicks)
        {
            yield return "the shortest election time-out must span at least two heartbeats";
        }

        if (MaxElectionTimeoutTicks <= MinElectionTimeoutTicks)
        {
            yield return "the longest election time-out must be longer than the shortest";
        }

        if (MaxAppendBytes < 1)
        {
            yield return "an append request must hold at least one byte";
        }

        if (MaxInflightAppends < 1)
        {
            yield return "at least one append request must be allowed on its way";
        }

        if (MaxInflightBytes < 1 || MaxUncommittedBytes < 1)
        {
            yield return "at least one byte must be allowed on its way, and uncommitted";
        }

        if (MaxFlushStallTicks < 1)
        {
            yield return "a flush must be allowed to take at least one tick";
        }

        if (CatchUpBytesPerTick < 1)
        {
            yield return "a member that is behind must be sent at least one byte in a tick";
        }

        if (Compaction.TailEntries < 0 || Compaction.TailBytes < 0 || Compaction.HeldBytes < 0)
        {
            yield return "the tail of a compacted log cannot be shorter than nothing";
        }

        if (Compaction.MaxChunkBytes < 1)
        {
            yield return "a piece of a snapshot must hold at least one byte";
        }

        foreach (var error in Time.Errors(MinElectionTimeoutTicks))
        {
            yield return error;
        }
    }
}

/// <summary>
/// The options for log compaction (§7). Once a snapshot exists, the log keeps only its tail and the entries that the snapshot does not
/// cover.
/// </summary>
/// <param name="TailEntries">
/// How many entries at the log's end are kept for slightly lagging members, even if a snapshot covers them.
/// </param>
/// <param name="TailBytes">The limit on the payload bytes of that tail.</param>
/// <param name="HeldBytes">
/// While a leader sends a snapshot to a responsive member, it keeps the entries after that snapshot until the member has them, as long as
/// their payloads total at most this many bytes. Otherwise a busy leader would compact them during the transfer, and the member would need
/// one snapshot after another and never catch up.
/// </param>
/// <param name="MaxChunkBytes">The size limit of one snapshot chunk sent to a member.</param>
internal sealed record CompactionOptions(int TailEntries, long TailBytes, long HeldBytes, int MaxChunkBytes);
