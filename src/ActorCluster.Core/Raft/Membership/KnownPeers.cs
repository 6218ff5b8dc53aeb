namespace ActorCluster.Core.Raft;

/// <summary>How to handle a message, based on its sender's identity.</summary>
internal enum IdentityVerdict
{
    /// <summary>Process the message.</summary>
    Accept,

    /// <summary>This start of the sender is new to this member. Record the start, then process the message.</summary>
    RecordStart,

    /// <summary>
    /// The sender has started several times since it was last seen. It must list those starts before its messages are processed.
    /// </summary>
    RequestStarts,

    /// <summary>Reject the message and tell the sender why.</summary>
    Refuse,
}

/// <summary>
/// A member's own identity and the identities of the peers it has seen, built from its <see cref="JournalEvent.Started"/>,
/// <see cref="JournalEvent.BelongsTo"/> and <see cref="JournalEvent.PeerStarted"/> events. Members check identities because a vote or an
/// acknowledgement is worthless if the data behind it has been lost or replaced.
/// <para>
/// Each start of a member adds a nonce to a chain in its journal. A peer that has seen start 5 accepts start 7 only if the chain contains
/// that same start 5. For example, a member's data is copied after start 4. The member starts a fifth time and loses its data, and the copy
/// is started instead. The copy also calls that start 5, but with a different nonce, so the chains of its starts 6 and 7 lack the real
/// start 5. Every peer that has seen the real start 5 rejects all three starts.
/// </para>
/// <para>
/// No protocol can detect a restored copy if no reachable member knows of the promises made since the copy was taken. If a copy was taken
/// while the member was running and is restored before any peer has seen a later start, only a leader can detect it. That leader must have
/// counted entries that the copy lacks, and must still be in the same term.
/// </para>
/// </summary>
internal sealed class KnownPeers
{
    /// <summary>
    /// How many of its latest starts a member can list. A peer that last saw an earlier start accepts the member without checking the
    /// chain.
    /// </summary>
    internal const int MaxRecordedStarts = 100;

    private readonly Dictionary<ulong, JournalEvent.PeerStarted> _peers = [];
    private readonly List<Boot> _starts = [];

    /// <summary>This journal's data ID; all zeros until the first start is recorded.</summary>
    public Guid DataId { get; private set; }

    /// <summary>The ID of the cluster that the data belongs to; 0 if the journal does not record one.</summary>
    public ulong ClusterId { get; private set; }

    /// <summary>The latest start; the default if none is recorded.</summary>
    public Boot Boot => _starts.Count == 0 ? default : _starts[^1];

    /// <summary>The nonce of the start before the latest; 0 if there is none.</summary>
    internal ulong PreviousNonce => _starts.Count < 2 ? 0 : _starts[^2].Nonce;

    /// <summary>The nonces of the latest starts, oldest first.</summary>
    internal IReadOnlyList<ulong> Nonces => [.. _starts.Select(start => start.Nonce)];

    /// <summary>Events that rebuild this state when they are replayed.</summary>
    public IReadOnlyList<JournalEvent> Events =>
    [
        .. _starts.Select(start => new JournalEvent.Started(DataId, start)),
        .. ClusterId == 0 ? (JournalEvent[])[] : [new JournalEvent.BelongsTo(ClusterId)],
        .. _peers.Values.OrderBy(peer => peer.MemberId),
    ];

    /// <summary>Creates the event for the next start.</summary>
    /// <param name="dataId">The data ID to use if the journal has none yet.</param>
    /// <param name="nonce">A random number for this start.</param>
    public JournalEvent.Started Start(Guid dataId, ulong nonce) =>
        new(DataId == Guid.Empty ? dataId : DataId, new Boot(Boot.Count + 1, nonce));

    /// <summary>The identity of the given member when it runs with this data; the default if no start is recorded.</summary>
    public MemberIdentity IdentityOf(ulong memberId) =>
        DataId == Guid.Empty ? default : new MemberIdentity(ClusterId, memberId, DataId, Boot, PreviousNonce);

    /// <summary>The data ID with which a peer was last seen; all zeros if it has not been seen.</summary>
    public Guid DataOf(ulong memberId) => _peers.TryGetValue(memberId, out var known) ? known.DataId : Guid.Empty;

    public override string ToString() =>
        $"cluster {ClusterId:x16}, data {DataId:n}, {Boot}, has met "
        + $"{string.Join(", ", _peers.Values.OrderBy(peer => peer.Name).Select(peer => $"{peer.Name} at its {peer.Boot}"))}";

    /// <summary>Applies the journal's next identity event.</summary>
    /// <exception cref="InvariantViolation">The event would change the data ID.</exception>
    public void Apply(JournalEvent journalEvent)
    {
        switch (journalEvent)
        {
            case JournalEvent.Started started:
                Apply(started);
                break;
            case JournalEvent.BelongsTo belongs:
                ClusterId = belongs.ClusterId;
                break;
            case JournalEvent.PeerStarted started:
                _peers[started.MemberId] = started;
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(journalEvent), journalEvent, "an event that is about no start");
        }
    }

    /// <summary>
    /// Restores the state from a saved copy of <see cref="Events"/>. An empty list changes nothing: it comes from a version that did not
    /// track identities.
    /// </summary>
    internal void Restore(IReadOnlyList<JournalEvent> events)
    {
        if (events.Count == 0)
        {
            return;
        }

        _starts.Clear();
        foreach (var journalEvent in events)
        {
            Apply(journalEvent);
        }
    }

    private void Apply(JournalEvent.Started started)
    {
        if (DataId != Guid.Empty && started.DataId != DataId)
        {
            throw new InvariantViolation(8, $"data {DataId:n} become {started.DataId:n}", ToString());
        }

        DataId = started.DataId;
        if (started.Boot.Count <= Boot.Count)
        {
            return;
        }

        _starts.Add(started.Boot);
        if (_starts.Count > MaxRecordedStarts)
        {
            _starts.RemoveAt(0);
        }
    }

    /// <summary>The identity with which a peer was last seen; the default if it has not been seen.</summary>
    internal MemberIdentity Known(ulong memberId) =>
        _peers.TryGetValue(memberId, out var known) ? new MemberIdentity(ClusterId, memberId, known.DataId, known.Boot) : default;

    /// <summary>Checks a sender's identity and decides how to handle its message.</summary>
    internal (IdentityVerdict Verdict, RefusalReason Reason) Verify(NodeId from, in MemberIdentity identity, Configuration configuration)
    {
        if (ClusterId != 0 && identity.ClusterId != 0 && identity.ClusterId != ClusterId)
        {
            return (IdentityVerdict.Refuse, RefusalReason.OtherCluster);
        }

        if (configuration.Find(from) is { } info && info.Id == identity.MemberId && info.DataId != Guid.Empty)
        {
            if (info.DataId != identity.DataId)
            {
                return (IdentityVerdict.Refuse, RefusalReason.OtherData);
            }

            if (DataOf(identity.MemberId) != identity.DataId)
            {
                return (IdentityVerdict.RecordStart, default);
            }
        }

        if (!_peers.TryGetValue(identity.MemberId, out var known))
        {
            return (IdentityVerdict.RecordStart, default);
        }

        if (known.DataId != identity.DataId || known.Name != from)
        {
            return (IdentityVerdict.Refuse, RefusalReason.OtherData);
        }

        if (known.Boot == identity.Boot)
        {
            return (IdentityVerdict.Accept, default);
        }

        return (identity.Boot.Count - known.Boot.Count) switch
        {
            <= 0 => (IdentityVerdict.Refuse, RefusalReason.OlderCopy),
            1 when identity.Before == known.Boot.Nonce => (IdentityVerdict.RecordStart, default),
            1 => (IdentityVerdict.Refuse, RefusalReason.OlderCopy),
            _ => (IdentityVerdict.RequestStarts, default),
        };
    }

    /// <summary>
    /// Whether the starts that a peer lists include the start at which it was last seen. Also true if that start is older than the whole
    /// list, or if the peer has not been seen with this data ID.
    /// </summary>
    /// <param name="identity">The peer's identity.</param>
    /// <param name="nonces">The nonces of the peer's latest starts. The last one must be the identity's nonce.</param>
    internal bool Follows(in MemberIdentity identity, IReadOnlyList<ulong> nonces)
    {
        if (nonces.Count == 0 || nonces[^1] != identity.Boot.Nonce)
        {
            return false;
        }

        if (!_peers.TryGetValue(identity.MemberId, out var known) || known.DataId != identity.DataId)
        {
            return true;
        }

        var since = identity.Boot.Count - known.Boot.Count;
        return since >= nonces.Count || nonces[(int)(nonces.Count - 1 - since)] == known.Boot.Nonce;
    }
}
