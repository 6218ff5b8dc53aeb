using ActorCluster.Core.Raft.Time;

namespace ActorCluster.Core.Raft.Log;

/// <summary>
/// A leader's view of one member's log. The leader is in one of three modes. Probing: it sends empty requests, one at a time, to find where
/// the logs diverge. Replicating: it sends entries without waiting for replies, up to a limit. Sending a snapshot: it no longer holds
/// the entries that the member needs next (§7). Match is always less than Next.
/// </summary>
/// <param name="peer">The member.</param>
/// <param name="next">The index of the leader's first entry in its term.</param>
/// <param name="sinceRound">Replies to rounds before this one come from an earlier member with the same name.</param>
/// <param name="options">The Raft options.</param>
internal sealed class Progress(NodeId peer, LogIndex next, long sinceRound, RaftOptions options)
{
    private readonly LogIndex _termStart = next;
    private readonly Queue<(LogIndex Last, long Bytes)> _inflight = new(options.MaxInflightAppends);
    private LogIndex? _lastSnapshot;
    private LogIndex _lastRejected;
    private long _inflightBytes;
    private long _allowance = long.MaxValue;

    public NodeId Peer => peer;

    public long SinceRound => sinceRound;

    /// <summary>The timestamps from the member's replies.</summary>
    public PeerStamps Stamps { get; } = new();

    /// <summary>The highest index through which the member's persisted log is known to match the leader's.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>
    /// The match index that counts towards commit: <see cref="Match"/>, or zero if the member has lost acknowledged entries.
    /// </summary>
    public LogIndex EffectiveMatch => HasLostEntries ? LogIndex.Zero : Match;

    /// <summary>The highest index that the member acknowledged before its latest restart.</summary>
    public LogIndex MatchBeforeRestart { get; private set; }

    /// <summary>Whether the member has lost entries that it acknowledged.</summary>
    public bool HasLostEntries { get; set; }

    /// <summary>The index of the next entry to send. While replicating, it runs ahead of the acknowledged entries.</summary>
    public LogIndex Next { get; private set; } = next;

    public bool IsProbing { get; private set; }

    /// <summary>The snapshot transfer to this member; null if the member needs no snapshot.</summary>
    public SnapshotTransfer? Transfer { get; private set; }

    /// <summary>Compacted entries that were read from the journal for this member.</summary>
    public EntryPage? Page { get; set; }

    /// <summary>The request for the next page; null if none is in flight.</summary>
    public PageRequest? AwaitedPage { get; set; }

    public bool IsNextInPage => Page is { } page && page.Previous.Index < Next && Next <= page.Last.Index;

    public bool IsReplicating => !IsProbing && Transfer is null;

    /// <summary>Ticks since the member's last reply.</summary>
    public int SilentTicks { get; private set; }

    /// <summary>Ticks since the last append request to the member.</summary>
    public int UnsentTicks { get; private set; }

    /// <summary>The commit index last sent to the member.</summary>
    public LogIndex SentCommit { get; private set; }

    /// <summary>
    /// Whether the member has not replied for the minimum election timeout. A silent member gets only heartbeats, because the leader cannot
    /// know how many earlier messages are still waiting in a buffer.
    /// </summary>
    public bool IsSilent => SilentTicks >= options.MinElectionTimeoutTicks;

    public bool MaySendEntries =>
        IsReplicating && _inflight.Count < options.MaxInflightAppends && _inflightBytes < options.MaxInflightBytes;

    /// <summary>
    /// Whether no entries are in flight or about to be sent. If so, no such request will carry the next commit index to the member.
    /// </summary>
    public bool IsIdle => _inflight.Count == 0 && Transfer is null && !IsThrottled;

    /// <summary>Whether the member has used up this tick's catch-up allowance for entries that are already committed.</summary>
    public bool IsThrottled { get; private set; }

    /// <summary>Starts a new tick.</summary>
    /// <param name="bytes">The catch-up allowance: how many bytes of committed data the member may be sent in this tick.</param>
    public void Tick(long bytes)
    {
        // Bytes sent beyond the last tick's allowance are deducted from this tick's.
        _allowance = bytes == long.MaxValue ? bytes : Math.Min(_allowance, 0) + bytes;
        IsThrottled = false;
        SilentTicks++;
        UnsentTicks++;
        Transfer?.Tick();
        if (IsSilent)
        {
            Transfer?.MemberIsSilent();
        }
    }

    /// <summary>Ticks until the leader must send the member a message, probe it, or count it as silent, whichever comes first.</summary>
    public int TicksUntilDue()
    {
        var due = options.HeartbeatTicks - UnsentTicks;
        if (IsThrottled && !IsSilent)
        {
            due = Math.Min(due, 1);
        }

        if (IsReplicating)
        {
            due = Math.Min(due, options.MinElectionTimeoutTicks - SilentTicks);
        }

        if (Transfer is { } transfer && !IsSilent)
        {
            due = Math.Min(due, transfer.TicksUntilDue(options));
        }

        return SilentTicks <= options.MaxElectionTimeoutTicks ? Math.Min(due, options.MaxElectionTimeoutTicks + 1 - SilentTicks) : due;
    }

    /// <summary>Whether the member has replied at all in the leader's term.</summary>
    public bool HasBeenHeard { get; private set; }

    public void Heard()
    {
        SilentTicks = 0;
        HasBeenHeard = true;
    }

    /// <summary>
    /// Records that the member has restarted. Its later replies must be consistent with the entries that it has acknowledged so far.
    /// </summary>
    public void Restarted() => MatchBeforeRestart = Match;

    /// <summary>
    /// How many bytes of committed data may be sent now. A result below <paramref name="most"/> is the rest of this tick's allowance.
    /// </summary>
    public int BytesAllowed(int most)
    {
        if (IsThrottled)
        {
            return 0;
        }

        IsThrottled = _allowance < most;
        return (int)Math.Clamp(_allowance, 0, most);
    }

    /// <summary>Records that a snapshot chunk was sent.</summary>
    public void Sent(SnapshotChunk chunk) => _allowance -= chunk.Length;

    /// <summary>Records that an append request was sent.</summary>
    public void Sent(AppendRequest request)
    {
        UnsentTicks = 0;
        SentCommit = request.Commit;
        if (request.Entries.Count == 0)
        {
            return;
        }

        if (Next <= request.Commit)
        {
            for (var i = 0; i < request.Entries.Count; i++)
            {
                _allowance -= request.Entries[i].Weight;
            }
        }

        Next = request.Entries[^1].Index.Next;
        long bytes = 0;
        for (var i = 0; i < request.Entries.Count; i++)
        {
            bytes += request.Entries[i].Payload.Length;
        }

        _inflight.Enqueue((Next.Previous, bytes));
        _inflightBytes += bytes;
    }

    /// <summary>
    /// Takes the page that was read for <see cref="Next"/>. It begins later if the journal has released that entry. The member may reach
    /// the page all the same, because a rejection skips back over a whole term. So the leader probes the page's beginning, once.
    /// </summary>
    /// <returns>False if the member lacks entries before the page.</returns>
    public bool TryContinueFrom(EntryPage page)
    {
        if (page.Previous.Index >= Next)
        {
            if (_lastRejected > Match && _lastRejected <= page.Previous.Index)
            {
                return false;
            }

            Probe();
            Next = page.Previous.Index.Next;
        }

        Page = page;
        return true;
    }

    /// <summary>Starts sending this snapshot to the member.</summary>
    public SnapshotTransfer Begin(SnapshotInfo snapshot)
    {
        ClearInflight();
        IsProbing = false;
        _lastSnapshot = snapshot.Last.Index;
        return Transfer = new SnapshotTransfer(snapshot);
    }

    /// <summary>
    /// The index after which the leader should keep its entries for a member that was sent a snapshot. Without those entries the member
    /// would need the next snapshot too. Null if the member has caught up or is silent.
    /// </summary>
    public LogIndex? NeedsAfter => IsSilent || _lastSnapshot is not { } sent ? null : Match > sent ? Match : sent;

    /// <summary>
    /// Handles a reply that reports the snapshot as stored. If it is the snapshot being sent, probing resumes after its last entry and the
    /// result is true.
    /// </summary>
    public bool TryFinishSnapshot(SnapshotId snapshot)
    {
        if (Transfer is not { } transfer || transfer.Snapshot.Id != snapshot)
        {
            return false;
        }

        Transfer = null;
        IsProbing = true;
        Next = snapshot.Last.Index.Next;
        return true;
    }

    /// <summary>
    /// Whether a snapshot chunk should be sent now. A silent member gets no chunks until its reply to a heartbeat shows that it is back.
    /// </summary>
    public bool IsChunkDue => !IsSilent && Transfer is { } transfer && transfer.IsDue(options);

    /// <summary>Records that the member holds all entries through <paramref name="match"/>.</summary>
    /// <param name="match">An index of the leader's log.</param>
    /// <param name="logBase">The base of the leader's log. A member that has reached it no longer needs a snapshot.</param>
    /// <param name="commit">The leader's commit index. A member that has reached it has caught up.</param>
    public void Accepted(LogIndex match, LogIndex logBase, LogIndex commit)
    {
        if (match > Match)
        {
            Match = match;
        }

        if (Transfer is not null)
        {
            if (Match < logBase && Match < Transfer.Snapshot.Last.Index)
            {
                return;
            }

            (Transfer, _lastSnapshot) = (null, Match);
            Next = Match.Next;
        }

        if (Match >= commit)
        {
            _lastSnapshot = null;
        }

        while (_inflight.TryPeek(out var sent) && sent.Last <= Match)
        {
            _inflightBytes -= _inflight.Dequeue().Bytes;
        }

        if (Match.Next < Next)
        {
            return;
        }

        Next = Match.Next;
        IsProbing = false;
    }

    /// <summary>
    /// Handles a rejection: the member lacks the entry that precedes the sent ones. Returns true if the rejection is new information and
    /// probing should continue from a lower index. For example (§5.3): the leader's terms are 1 1 4 4, the member's 1 1 2 2 2. The member
    /// rejects the probe 4@4 with conflict term 2, starting at index 3. The leader's last entry of term 2 or lower is at index 2, so it
    /// probes that entry next and skips all of term 2 in one step.
    /// </summary>
    public bool Rejected(AppendReply reply, RaftLog log)
    {
        if (reply.Match > Match)
        {
            _lastRejected = reply.Match;
        }

        if (reply.Match <= Match || Transfer is not null || (IsProbing && reply.Match != Next.Previous))
        {
            return false;
        }

        var hint = reply.ConflictIndex;
        if (reply.ConflictTerm != Term.Zero)
        {
            // No entry of the member can match beyond the leader's last entry of the conflict term or a lower term. If the leader has no
            // entry of the conflict term at all, none of the member's entries of that term can match either.
            var boundary = log.LastAtOrBelow(reply.ConflictTerm).Next;
            hint = log.TermAt(boundary.Previous) == reply.ConflictTerm ? boundary : Min(boundary, hint);
        }

        Probe();
        Next = Min(hint, reply.Match);
        if (Next <= Match)
        {
            Next = Match.Next;
        }

        return true;
    }

    /// <summary>Returns to probing for the point where the logs diverge, because the requests in flight may be lost.</summary>
    public void Probe()
    {
        IsProbing = true;
        ClearInflight();
        Next = Match == LogIndex.Zero ? Min(Next, _termStart) : Match.Next;
    }

    private void ClearInflight()
    {
        _inflight.Clear();
        _inflightBytes = 0;
    }

    private static LogIndex Min(LogIndex a, LogIndex b) => a < b ? a : b;
}
