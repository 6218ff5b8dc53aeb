namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// The open events of a group, indexed so that no call walks through them. Those of one key form a chain. Only a chain's first event is
/// ever ready, and the events that are held are the beginning of their chain and have one holder.
/// <code>
/// offset  1     2     3     4     5  | 6 7 …      position 1, scanned 5
/// key a   done  held        free     |            4 waits for 2
/// key b               done        ready
/// </code>
/// </summary>
internal sealed class GroupBacklog(long position, long scanned)
{
    /// <summary>A group looks no further ahead while so many events are open.</summary>
    public const int MaxOpen = 100_000;

    private readonly Dictionary<long, OpenEvent> _open = [];
    private readonly Dictionary<ulong, OpenEvent> _lastOfKey = [];
    private readonly SortedSet<long> _afterPosition = [];
    private readonly SortedSet<long> _readyForAll = [];
    private readonly SortedSet<(long DueUnixMs, long Offset)> _timers = [];
    private readonly SortedSet<(long DueUnixMs, long Offset)> _askedPauses = [];
    private readonly SortedDictionary<long, string> _assignments = [];
    private int _stoppedCount;

    public GroupMembers Members { get; } = new();

    /// <summary>Never goes back. Redriven events may be open before it.</summary>
    public long Position { get; private set; } = position;

    /// <summary>Every event up to here is open or done.</summary>
    public long Scanned { get; private set; } = scanned;

    public int Count => _open.Count;

    /// <summary>The events that go to another member than the owner of their key, by offset.</summary>
    public IReadOnlyDictionary<long, string> Assignments => _assignments;

    public long HeapBytes { get; private set; }

    public int HeldCount { get; private set; }

    /// <summary>How many dead letters block their keys. Any thread may read it.</summary>
    public int BlockingCount { get; private set; }

    /// <summary>How many events wait behind those dead letters. Any thread may read it.</summary>
    public int WaitingCount => Math.Max(0, _stoppedCount - BlockingCount);

    public int ReadyWithoutKey => _readyForAll.Count;

    /// <summary>How many events follow one with a higher offset in their chain. Only redriven ones do.</summary>
    public int OutOfOrder { get; private set; }

    /// <summary>The event whose time ends first.</summary>
    public OpenEvent? NextDue => _timers.Count > 0 ? _open[_timers.Min.Offset] : null;

    /// <summary>Of the events with an <see cref="TopicDuties.AskedPause"/>, the one that comes again last.</summary>
    public OpenEvent? LongestPaused => _askedPauses.Count > 0 ? _open[_askedPauses.Max.Offset] : null;

    public OpenEvent this[long offset] => _open[offset];

    public OpenEvent? Find(long offset) => _open.GetValueOrDefault(offset);

    public bool HasOpen(ulong key) => _lastOfKey.ContainsKey(key);

    /// <summary>Chain after chain, in an order that depends on nothing but the content.</summary>
    public IEnumerable<OpenEvent> InOrder()
    {
        foreach (var first in _open.Values.Where(open => open.Previous is null).OrderBy(open => open.Offset))
        {
            for (var open = first; open is not null; open = open.Next)
            {
                yield return open;
            }
        }
    }

    /// <summary>The ready event with the lowest offset that a member may have, for itself or in place of some others.</summary>
    public OpenEvent? ReadyFor(GroupMember member, ReadOnlySpan<GroupMember> standsInFor)
    {
        var lowest = Math.Min(LowestOf(member.Ready), LowestOf(_readyForAll));
        foreach (var other in standsInFor)
        {
            lowest = Math.Min(lowest, LowestOf(other.Ready));
        }

        return Find(lowest);
    }

    /// <summary>Adds an event to the end of its key's chain.</summary>
    public void Add(OpenEvent open)
    {
        _open.Add(open.Offset, open);
        Scanned = Math.Max(Scanned, open.Offset);
        if (open.Offset > Position)
        {
            _afterPosition.Add(open.Offset);
        }

        if (open.Key != GroupMembers.NoKey)
        {
            open.Previous = _lastOfKey.GetValueOrDefault(open.Key);
            open.Previous?.Next = open;
            _lastOfKey[open.Key] = open;
            OutOfOrder += Inversions(open.Previous, open);
        }

        BlockingCount += open.IsBlocking ? 1 : 0;
        MarkStoppedFrom(open);
        Index(open);
    }

    /// <summary>Makes an event that no member holds block its key, or frees it.</summary>
    public void SetBlocking(OpenEvent open, bool isBlocking)
    {
        BlockingCount += (isBlocking ? 1 : 0) - (open.IsBlocking ? 1 : 0);
        open.IsBlocking = isBlocking;
        MarkStoppedFrom(open);
        Set(open, null, 0);
    }

    /// <summary>The event after <see cref="Scanned"/> is done without being opened.</summary>
    public void SkipNext() => SkipTo(Scanned + 2);

    /// <summary>Makes an offset the next one to scan.</summary>
    public void SkipTo(long next)
    {
        Scanned = next - 1;
        Advance();
    }

    public void Set(OpenEvent open, GroupMember? holder, long dueUnixMs)
    {
        Unindex(open);
        (open.Holder, open.DueUnixMs) = (holder, dueUnixMs);
        Index(open);
    }

    public void Assign(OpenEvent open, string member)
    {
        _assignments[open.Offset] = member;
        IndexReady(open);
    }

    public void ClearAssignments()
    {
        List<OpenEvent> assigned = [.. _assignments.Keys.Select(offset => _open[offset])];
        _assignments.Clear();
        assigned.ForEach(IndexReady);
    }

    /// <summary>Takes an event from its holder, and the later ones of its key with it.</summary>
    public void TakeBack(OpenEvent open, long dueUnixMs = 0)
    {
        Set(open, null, dueUnixMs);
        for (var later = open.Next; later?.Holder is not null; later = later.Next)
        {
            Set(later, null, 0);
        }
    }

    public void Remove(OpenEvent open)
    {
        Unindex(open);
        _open.Remove(open.Offset);
        _assignments.Remove(open.Offset);
        _afterPosition.Remove(open.Offset);
        OutOfOrder += Inversions(open.Previous, open.Next) - Inversions(open.Previous, open) - Inversions(open, open.Next);
        BlockingCount -= open.IsBlocking ? 1 : 0;
        _stoppedCount -= open.IsStopped ? 1 : 0;
        open.Previous?.Next = open.Next;
        if (open.Next is { } next)
        {
            next.Previous = open.Previous;
            MarkStoppedFrom(next);
            IndexReady(next);
        }
        else if (open.Previous is { } previous)
        {
            _lastOfKey[open.Key] = previous;
        }
        else
        {
            _lastOfKey.Remove(open.Key);
        }

        Advance();
    }

    /// <summary>Moves the position to an offset at least.</summary>
    /// <returns>How many events were passed that were not done, and do not stay open.</returns>
    public long Pass(long through, Func<OpenEvent, bool> staysOpen)
    {
        var passed = Math.Max(0, through - Scanned);
        Scanned += passed;
        while (LowestOf(_afterPosition) <= through)
        {
            var open = _open[_afterPosition.Min];
            _afterPosition.Remove(open.Offset);
            if (!staysOpen(open))
            {
                Remove(open);
                passed++;
            }
        }

        Advance();
        return passed;
    }

    /// <summary>Gives a new member its share of the ready keys. A key whose events are held moves once they are settled.</summary>
    public void ShareWith(GroupMember added)
    {
        IEnumerable<OpenEvent> moving = Members.All.Count == 1 ? _open.Values : Members.All.SelectMany(owner =>
            ReadyOf(owner).Where(open => GroupMembers.Score(added, open.Key) >= GroupMembers.Score(owner, open.Key)));
        moving.ToList().ForEach(IndexReady);
    }

    /// <summary>Gives the ready keys of a member that was removed to the others.</summary>
    public void ShareOut(GroupMember removed) => ReadyOf(removed).ToList().ForEach(IndexReady);

    private static int Inversions(OpenEvent? earlier, OpenEvent? later) => earlier?.Offset > later?.Offset ? 1 : 0;

    private static long LowestOf(SortedSet<long> offsets) => offsets.Count > 0 ? offsets.Min : long.MaxValue;

    private IEnumerable<OpenEvent> ReadyOf(GroupMember member) => member.Ready.Select(offset => _open[offset]);

    private void Advance() => Position = Math.Min(Scanned, LowestOf(_afterPosition) - 1);

    /// <summary>It ends at the first mark that is right already, so only a new or an ended block walks through a chain.</summary>
    private void MarkStoppedFrom(OpenEvent first)
    {
        for (var open = first; open is not null; open = open.Next)
        {
            var isStopped = open.IsBlocking || open.Previous is { IsStopped: true };
            if (isStopped == open.IsStopped)
            {
                return;
            }

            open.IsStopped = isStopped;
            _stoppedCount += isStopped ? 1 : -1;
        }
    }

    private void Index(OpenEvent open)
    {
        open.HeapBytes = EventWeights.Of(open);
        HeapBytes += open.HeapBytes;
        HeldCount += open.Holder?.Held.Add(open.Offset) == true ? 1 : 0;
        if (open.DueUnixMs != 0)
        {
            _timers.Add((open.DueUnixMs, open.Offset));
            if (open is { Holder: null, History: [.., var last] } && last.Reason.Contains(TopicDuties.AskedPause, StringComparison.Ordinal))
            {
                _askedPauses.Add((open.DueUnixMs, open.Offset));
            }
        }

        IndexReady(open);
    }

    private void IndexReady(OpenEvent open)
    {
        var ready = open is not { IsFree: true, Previous: null } ? null
            : _assignments.TryGetValue(open.Offset, out var assignee) ? Members.Find(assignee)?.Ready
            : open.Key == GroupMembers.NoKey ? _readyForAll
            : Members.OwnerOf(open.Key)?.Ready;
        if (ready != open.ReadyIn)
        {
            open.ReadyIn?.Remove(open.Offset);
            open.ReadyIn = ready;
            ready?.Add(open.Offset);
        }
    }

    private void Unindex(OpenEvent open)
    {
        HeapBytes -= open.HeapBytes;
        HeldCount -= open.Holder?.Held.Remove(open.Offset) == true ? 1 : 0;
        if (open.DueUnixMs != 0)
        {
            _timers.Remove((open.DueUnixMs, open.Offset));
            _askedPauses.Remove((open.DueUnixMs, open.Offset));
        }

        open.ReadyIn?.Remove(open.Offset);
        open.ReadyIn = null;
    }
}
