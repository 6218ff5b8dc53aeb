using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Core.Raft.Log;

/// <summary>
/// Rebuilds a log that has lost entries. Until it is done, the member neither votes nor acknowledges.
/// <para>
/// An entry's ID determines all entries before it (§5.3). So the repair walks back from the promised last entry, and takes each missing
/// entry from any member that has it. That needs no leader, and works if all members are damaged in different places. The walk ends at an
/// entry that a snapshot covers.
/// </para>
/// <para>
/// If no peer has an entry, the member may take a peer's whole log instead, if that ends no earlier than the promised entry. Such a log
/// has every committed entry of the lost one (§5.4.1). For example, n1 loses entry 9, which only it had. n2 and n3 elect a leader, whose
/// first entry has a later term, and n1 takes that log. Had n2 acknowledged and lost entry 9 too, n3 could not be elected.
/// </para>
/// </summary>
internal sealed class LogRepair(NodeId self, Promises promises)
{
    private readonly Dictionary<EntryId, (Entry Entry, EntryId Previous)> _entries = [];
    private readonly Dictionary<EntryId, Configuration> _ownBases = new() { [promises.Head.Base] = promises.Head.At };
    private readonly Dictionary<EntryId, Configuration> _peerBases = [];
    private EntryId? _otherEnd;

    public Promises Promises => promises;

    /// <summary>Whether this member is the only voter, so that no other member needs to have its entries.</summary>
    public bool IsAlone => promises.Members.Electorate is [var only] && only == self
        && promises.Members.Find(only)!.Id == (promises.Head.MemberId ?? MemberInfo.FounderId(self));

    /// <summary>The entries to ask the peers for.</summary>
    public IReadOnlyList<EntryId> Missing => [.. Ends.Select(end => WalkBack(end).Last()).Distinct()];

    private EntryId[] Ends => _otherEnd is { } other ? [promises.Last, other] : [promises.Last];

    /// <summary>The last entry that the damaged journal still has.</summary>
    public EntryId LastRecovered { get; private set; }

    /// <summary>Takes the damaged journal's next intact entries.</summary>
    public void Recover(EntriesAppended piece)
    {
        Add(piece);
        LastRecovered = piece.Entries is [.., var last] ? last.Id : piece.Previous;
    }

    /// <summary>Takes intact entries, whether or not they belong to the log.</summary>
    /// <returns>Whether one of them is new.</returns>
    public bool Add(EntriesAppended piece)
    {
        var before = _entries.Count;
        var previous = piece.Previous;
        foreach (var entry in piece.Entries)
        {
            _entries.TryAdd(entry.Id, (entry, previous));
            previous = entry.Id;
        }

        return _entries.Count > before;
    }

    /// <summary>Takes this member's newest intact snapshot, which makes earlier entries unnecessary.</summary>
    public void Add(SnapshotInfo snapshot)
    {
        _ownBases[snapshot.Last] = snapshot.At;
        if (snapshot.Last.CompareTo(promises.Last) >= 0)
        {
            _otherEnd = snapshot.Last;
        }
    }

    /// <summary>Takes the responses to one round of questions for <see cref="Missing"/>.</summary>
    /// <returns>Whether they had a new entry.</returns>
    public bool Add(IReadOnlyList<(NodeId From, LogOffer Offer)> offers)
    {
        if (offers.Count(each => Add(each.Offer.Piece)) > 0)
        {
            return true;
        }

        // A peer's snapshot is the last resort, because the member must then fetch the whole state.
        foreach (var (_, offer) in offers)
        {
            _peerBases[offer.Base] = offer.At;
        }

        // Busy peers may compact their last entry before the next question. A snapshot that is late enough needs no entry.
        List<LogOffer> whole = [.. offers.Where(each => HasAllCommitted(each.From, each.Offer)).Select(each => each.Offer)];
        var isCompacted = whole.TrueForAll(offer => offer.Base.CompareTo(promises.Last) >= 0);
        _otherEnd = whole.Max(offer => isCompacted ? offer.Base : offer.Last) ?? _otherEnd;
        return false;
    }

    /// <summary>Gives up the entries after this one and after the snapshot. They may have been acknowledged.</summary>
    /// <returns>The last entry that is kept.</returns>
    public EntryId AcceptLossAfter(EntryId last) => (_otherEnd = _ownBases.Keys.Append(last).Max()).Value;

    /// <summary>Answers a peer that is damaged too.</summary>
    public LogOffer Offer(EntryId wanted)
    {
        var newest = _ownBases.MaxBy(each => each.Key);
        return new(LogOffer.PieceThrough(wanted, Find), newest.Key, newest.Value, Last: null, promises.Members);
    }

    /// <summary>The events of a journal that keeps all promises; null while an entry is missing.</summary>
    public IReadOnlyList<JournalEvent>? Rebuild()
    {
        foreach (var bases in new[] { _ownBases, _peerBases })
        {
            foreach (var end in Ends)
            {
                if (WalkBack(end).Where(bases.ContainsKey).ToList() is [.., var lowest])
                {
                    return [.. HeadOf(lowest, bases[lowest], end.Term), .. PiecesOf(lowest, end)];
                }
            }
        }

        return null;
    }

    /// <summary>One of two voters cannot be elected alone, but it has every committed entry.</summary>
    private bool HasAllCommitted(NodeId peer, LogOffer offer) => offer.Last?.CompareTo(promises.Last) >= 0
        || (promises.Members is { IsJoint: false, Voters.Count: 2 } members && members.IsVoter(self) && members.IsVoter(peer)
            && offer.Members.Encode().Span.SequenceEqual(members.Encode().Span));

    private (Entry Entry, EntryId Previous)? Find(EntryId id) => _entries.TryGetValue(id, out var found) ? found : null;

    /// <summary>An entry's ID and those before it, through the first one whose entry is missing.</summary>
    private IEnumerable<EntryId> WalkBack(EntryId end)
    {
        for (EntryId? id = end; id is not null; id = Find(id.Value)?.Previous)
        {
            yield return id.Value;
        }
    }

    private List<JournalEvent> HeadOf(EntryId begin, Configuration at, Term lastTerm)
    {
        var head = promises.Head;
        var state = lastTerm > head.State.Term ? new HardState(lastTerm, null) : head.State;
        List<JournalEvent> events = [.. head.Met];
        if (head.MemberId is { } id)
        {
            events.Add(new Joined(id, promises.Known));
        }

        if (begin != EntryId.Zero)
        {
            events.Add(head with { Base = begin, At = at, State = state });
        }
        else if (state != HardState.Initial)
        {
            events.Add(new HardStateChanged(state));
        }

        return events;
    }

    private Stack<JournalEvent> PiecesOf(EntryId begin, EntryId end)
    {
        Stack<JournalEvent> pieces = [];
        while (end != begin)
        {
            var piece = LogOffer.PieceThrough(end, id => id == begin ? null : Find(id));
            pieces.Push(piece);
            end = piece.Previous;
        }

        return pieces;
    }
}
