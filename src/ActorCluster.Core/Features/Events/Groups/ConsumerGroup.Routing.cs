namespace ActorCluster.Core.Events.Groups;

/// <content>
/// Which events a group passes over: filtered, imported, expired and erased ones. It passes filtered events within the entry that publishes
/// them, or within its own next entry, so they cost no entry of their own. Where members want different events, it also chooses the member.
/// </content>
internal sealed partial class ConsumerGroup
{
    /// <summary>The filter among the group's options.</summary>
    public FilterRules? OwnFilter { get; private set; }

    public MemberInterests Interests => field ??= new(this);

    /// <summary>Between two versions of an application, nothing is passed by the filter of the one that has stopped.</summary>
    public bool SkipsAhead => Interests.AreSelective && (Interests.IsUnused || Members.All.Count > 0);

    public bool IsPaused { get; set; }

    /// <summary>How many events expired before they were done.</summary>
    public long Expired { get; set; }

    /// <summary>Passes the topic's newest event if the filter rejects it, and the group has looked at all earlier ones.</summary>
    public void Published(ref FilteredEvent added)
    {
        if (Backlog.Scanned == added.Event.Offset.Value - 1 && !Interests.AnyWants(ref added))
        {
            Backlog.SkipNext();
        }
    }

    public Rejection? Check(DeclareInterest declare) => CheckMember(declare.Member)
        ?? (Interests.ByMember.Count >= GroupMembers.MaxCount && !Interests.ByMember.ContainsKey(declare.Member)
            ? new(RejectionReason.Conflict, $"group '{name}' of topic '{topic.Name}' has the interests of {GroupMembers.MaxCount} members")
            : null);

    public void Declare(DeclareInterest declare, long nowUnixMs)
    {
        var untilUnixMs = Members.Find(declare.Member) is null ? nowUnixMs + MemberInterests.KeptWhileAbsentMs : 0;
        Interests.Set(declare.Member, new(declare.Filter, declare.HandledTypes, declare.IgnoredTypes) { UntilUnixMs = untilUnixMs });
        Interests.OwnsGroupFilter |= Interests.Declares(Options.Filter);
        InterestsChanged();
    }

    /// <summary>Whether the group has not finished an event. Its filter may still reject it.</summary>
    public bool HasYetToHandle(long offset) => Backlog.Find(offset) is not null || (offset > Backlog.Scanned && !IsHistory(offset));

    /// <summary>Passes the imported events that come next, without reading them.</summary>
    public void PassImported()
    {
        while (topic.Imported.PassedBy(name, Backlog.Scanned + 1) is { } run)
        {
            Backlog.SkipTo(run.Last + 1);
        }
    }

    /// <summary>Passes the next events that are hidden or imported, or that the filter rejects, with the limits of one scan.</summary>
    public void SkipFiltered()
    {
        PassImported();
        if (topic.HasKafkaRecords)
        {
            PassHidden(topic.Log.Stable);
        }

        var end = Math.Min(topic.Log.Stable, Backlog.Scanned + MaxScannedAtOnce);
        var skips = SkipsAhead;
        for (long bytes = 0; skips && Backlog.Scanned < end && bytes < ShortScanBytes; Backlog.SkipNext())
        {
            var next = topic.Log[Backlog.Scanned + 1];
            if (StopsAt(next) || Matches(next))
            {
                break;
            }

            bytes += EventChunk.SizeOf(next);
        }

        PassImported();
        EndExclusiveIfPassed();
    }

    /// <summary>The dead letters of some events, if they can be redriven or are being redriven.</summary>
    public IEnumerable<DeadLetter> CopiesOf(IEnumerable<long> offsets) =>
        offsets.Select(offset => DeadLetters.GetValueOrDefault(offset) ?? Backlog.Find(offset)?.Copy).OfType<DeadLetter>();

    /// <summary>Erased events must not block their key, and the reasons of their failures may quote them.</summary>
    public void Forget(IEnumerable<long> erased)
    {
        foreach (var offset in erased)
        {
            DeadLetters.Remove(offset);
            if (Backlog.Find(offset) is { } open)
            {
                Backlog.Remove(open);
            }
        }

        EndExclusiveIfPassed();
    }

    /// <summary>
    /// Whether every member would only acknowledge an unscanned event. Unlike a filtered event, it is passed only in an entry of a member,
    /// which shows that this code still runs. So it waits for the next version after a crash, in a pause, and behind a failing event.
    /// </summary>
    private bool IsIgnored(Event each) =>
        Interests.AllIgnore(each) && (each.Key.Length == 0 || !Backlog.HasOpen(GroupMembers.HashOf(each.Key)));

    /// <summary>The ignored events that come next. They wake no member, and wait for a receive or a heartbeat.</summary>
    private IEnumerable<Event> NextIgnored()
    {
        var isReceiving = Interests.HasIgnoredTypes && Members.All.Count > 0 && !IsPaused && Exclusive is null;
        var count = isReceiving ? (int)Math.Clamp(topic.Log.Stable - Backlog.Scanned, 0, MaxPeeked) : 0;
        return Enumerable.Range(1, count).Select(ahead => topic.Log[Backlog.Scanned + ahead]).TakeWhile(IsIgnored);
    }

    /// <summary>A status shows these events as done, because no member has work. It reads no file.</summary>
    private int CountNextIgnored() => Interests.HasIgnoredTypes && CanScan && !IsTooMuchToPeek ? NextIgnored().Count() : 0;

    /// <summary>A member that leaves passes the events that came while it was idle, and none that came during its last handlers.</summary>
    private void PassIgnoredBy(GroupMember? leaving)
    {
        var passed = leaving is { Held.Count: 0 } ? NextIgnored().TakeWhile(each => each.AtUnixMs >= leaving.HeardUnixMs).Count() : 0;
        for (; passed > 0; passed--)
        {
            Backlog.SkipNext();
        }
    }

    /// <summary>Follows each change of the members, their interests or the group's filter.</summary>
    private void InterestsChanged()
    {
        // Once a rollout is over, the group shows the filter that is in force.
        if (Interests.OwnsGroupFilter && Interests.CommonFilter() is { } common)
        {
            Options = Options with { Filter = common };
            Interests.OwnsGroupFilter = Options.Filter is not null;
        }

        Interests.Invalidate();
        Backlog.ClearAssignments();
        topic.FiltersChanged();
    }

    /// <summary>Leaves an event to another member if it does not suit this one. It waits if only absent members want it.</summary>
    private bool TryPassOn(OpenEvent open, Event found, GroupMember member)
    {
        var suited = Interests.AreMixed ? Interests.SuitedTo(found) : null;
        if (suited is null || suited.Contains(member.Name))
        {
            return false;
        }

        var key = open.Key == GroupMembers.NoKey ? (ulong)open.Offset : open.Key;
        var present = suited.Select(Members.Find).OfType<GroupMember>().MaxBy(each => GroupMembers.Score(each, key));
        Backlog.Assign(open, present?.Name ?? suited[0]);
        return true;
    }

    private bool Matches(Event each)
    {
        var viewed = new FilteredEvent(each);
        return !each.IsErased && !topic.Log.IsHidden(each) && !IsHistory(each.Offset.Value) && Interests.AnyWants(ref viewed);
    }

    private bool MatchesOwnFilter(Event each) => !each.IsErased && !IsHistory(each.Offset.Value) && OwnFilter?.Matches(each) != false;

    private bool IsHistory(long offset) => topic.Imported.PassedBy(name, offset) is not null;

    private bool IsWanted(Event each, long nowUnixMs) => !IsExpired(each, nowUnixMs) && Matches(each);

    private bool IsExpired(Event each, long nowUnixMs) =>
        each.ExpiresAfterMs > 0 && topic.Log.Ceilings.Limit(each.Offset.Value, each.AtUnixMs) + each.ExpiresAfterMs <= nowUnixMs;

    private void Drop(OpenEvent open, Event unwanted, long nowUnixMs)
    {
        Backlog.Remove(open);
        Expired += IsExpired(unwanted, nowUnixMs) ? 1 : 0;
    }

    /// <summary>
    /// For an exclusive member: passes the unwanted events at the beginning, and returns the wanted ones before the next expired event.
    /// That one is counted once, when a later fetch passes it.
    /// </summary>
    private List<Event> WantedOf(List<Event> next, long nowUnixMs)
    {
        var unwanted = next.TakeWhile(each => IsExpired(each, nowUnixMs) || !MatchesOwnFilter(each)).ToList();
        if (unwanted is [.., var last])
        {
            Expired += unwanted.Count(each => IsExpired(each, nowUnixMs) && MatchesOwnFilter(each));
            Backlog.Pass(last.Offset.Value, _ => false);
            EndExclusiveIfPassed();
        }

        return [.. next.Skip(unwanted.Count).Where(MatchesOwnFilter).TakeWhile(each => !IsExpired(each, nowUnixMs))];
    }
}
