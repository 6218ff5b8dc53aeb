namespace ActorCluster.Core.Events.Groups;

/// <summary>The events that one member's code wants.</summary>
/// <param name="filter">Empty: all events. Null: the code leaves the choice to the group.</param>
/// <param name="handledTypes">The types for which the code has a method.</param>
/// <param name="ignoredTypes">The types that the code knows, and would only acknowledge.</param>
internal sealed class MemberInterest(GroupFilter? filter, IEnumerable<string> handledTypes, IEnumerable<string> ignoredTypes)
{
    public GroupFilter? Filter => filter;

    /// <summary>Null if there is nothing to apply.</summary>
    public FilterRules? Rules { get; } = filter is null || filter == GroupFilter.Empty ? null : new(filter);

    public SortedSet<string> HandledTypes { get; } = new(handledTypes, StringComparer.Ordinal);

    public SortedSet<string> IgnoredTypes { get; } = new(ignoredTypes, StringComparer.Ordinal);

    public long HeapBytes { get; } = EventWeights.Of(filter, handledTypes.Concat(ignoredTypes));

    /// <summary>When it is forgotten unless its member joins; 0 while the member is in the group.</summary>
    public long UntilUnixMs { get; set; }
}

/// <summary>
/// The interests that the members of a group have declared. Two versions of an application run at once in a rollout, so a filter belongs
/// to its member: the group passes an event only if no member wants it.
/// <code>
/// old: filter Deposited    new: no filter
/// Deposited → either member, by its key
/// Withdrawn → new
/// (new leaves) Withdrawn → passed
/// </code>
/// A member that declares no filter follows the group's. If that one came from code too, only undeclared members follow it.
/// </summary>
internal sealed class MemberInterests(ConsumerGroup group)
{
    public const int MaxHandledTypes = 1000;

    /// <summary>An outage dismisses all members. The first one that returns must not pass the events of the others.</summary>
    public const long KeptWhileAbsentMs = 60_000;

    private readonly SortedDictionary<string, MemberInterest> _byMember = new(StringComparer.Ordinal);
    private Summary? _summary;

    /// <summary>Ordered by the member's name.</summary>
    public IReadOnlyDictionary<string, MemberInterest> ByMember => _byMember;

    /// <summary>Whether the group's filter is one that a member has declared, and not an operator's.</summary>
    public bool OwnsGroupFilter { get; set; }

    public long HeapBytes => _byMember.Count == 0 ? 0 : _byMember.Values.Sum(interest => interest.HeapBytes);

    public bool IsUnused => _byMember.Count == 0 && !OwnsGroupFilter;

    /// <summary>Whether an event may suit only some of the members.</summary>
    public bool AreMixed => _byMember.Count > 0 && Current.IsMixed;

    /// <summary>Whether some event may be wanted by no member.</summary>
    public bool AreSelective =>
        _byMember.Count == 0 ? group.OwnFilter is not null : Array.TrueForAll(Current.Filters, each => each is not null);

    /// <summary>Whether there is a type that all members ignore.</summary>
    public bool HasIgnoredTypes => _byMember.Count > 0 && Current.IgnoredTypes.Count > 0;

    /// <summary>When <see cref="Expire"/> has something to do; <see cref="long.MaxValue"/>: never.</summary>
    public long DueUnixMs => _byMember.Count == 0
        ? long.MaxValue
        : _byMember.Where(each => IsAbsent(each.Key)).Select(each => each.Value.UntilUnixMs).Append(long.MaxValue).Min();

    private Summary Current => _summary ??= Summarize();

    /// <summary>The declared members, present or not, and the undeclared ones.</summary>
    private IEnumerable<string> Candidates => _byMember.Keys.Union(group.Backlog.Members.All.Select(member => member.Name));

    /// <summary>Must follow each change of the members, their interests or the group's filter.</summary>
    public void Invalidate() => _summary = null;

    public void Set(string member, MemberInterest interest) => _byMember[member] = interest;

    public bool Remove(string member) => _byMember.Remove(member);

    public void Clear() => _byMember.Clear();

    /// <summary>Starts the time of members that have gone, and forgets those whose time is over.</summary>
    /// <returns>Whether it has forgotten any.</returns>
    public bool Expire(long nowUnixMs)
    {
        if (DueUnixMs > nowUnixMs)
        {
            return false;
        }

        var before = _byMember.Count;
        foreach (var (member, interest) in _byMember.Where(each => IsAbsent(each.Key)).ToList())
        {
            if (interest.UntilUnixMs == 0)
            {
                interest.UntilUnixMs = nowUnixMs + KeptWhileAbsentMs;
            }
            else if (interest.UntilUnixMs <= nowUnixMs)
            {
                _byMember.Remove(member);
            }
        }

        return _byMember.Count < before;
    }

    /// <summary>The filter that all members have declared; null while they differ, or one has declared nothing.</summary>
    public GroupFilter? CommonFilter()
    {
        var declared = Candidates.Select(member => _byMember.TryGetValue(member, out var each) ? each.Filter ?? GroupFilter.Empty : null);
        return declared.Distinct().ToList() is [var only] ? only : null;
    }

    public bool Declares(GroupFilter? filter) => filter is not null && _byMember.Values.Any(interest => interest.Filter == filter);

    public bool AnyWants(ref FilteredEvent each)
    {
        if (_byMember.Count == 0)
        {
            return group.OwnFilter?.Matches(ref each) != false;
        }

        foreach (var filter in Current.Filters)
        {
            if (filter?.Matches(ref each) != false)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>An event without data may be a tombstone, which a handler takes whatever its type.</summary>
    public bool AllIgnore(Event each) =>
        HasIgnoredTypes && Current.IgnoredTypes.Contains(each.Type) && !each.Data.IsEmpty && !each.Data.Span.SequenceEqual("null"u8);

    /// <summary>The members whose filter lets an event pass. If some of them have a method for its type, only those.</summary>
    public List<string> SuitedTo(Event each)
    {
        var viewed = new FilteredEvent(each);
        List<string> wanting = [];
        foreach (var member in Candidates)
        {
            if (FilterOf(member)?.Matches(ref viewed) != false)
            {
                wanting.Add(member);
            }
        }

        // The methods of an undeclared member are unknown, so it keeps its share.
        return wanting.Exists(HasMethod) ? wanting.FindAll(member => HasMethod(member) || !_byMember.ContainsKey(member)) : wanting;

        bool HasMethod(string member) => _byMember.GetValueOrDefault(member)?.HandledTypes.Contains(each.Type) == true;
    }

    private bool IsAbsent(string member) => group.Backlog.Members.Find(member) is null;

    private FilterRules? FilterOf(string member) =>
        _byMember.TryGetValue(member, out var interest) && (interest.Filter is not null || OwnsGroupFilter)
            ? interest.Rules
            : group.OwnFilter;

    private Summary Summarize()
    {
        FilterRules?[] filters = [.. Candidates.Select(FilterOf).DistinctBy(rules => rules?.Filter)];
        var types = _byMember.Values.First().HandledTypes;
        var ignored = _byMember.Values.First().IgnoredTypes.ToHashSet();
        foreach (var member in Candidates)
        {
            ignored.IntersectWith(_byMember.GetValueOrDefault(member)?.IgnoredTypes ?? []);
        }

        return new(filters, ignored, IsMixed: filters.Length > 1 || _byMember.Values.Any(each => !each.HandledTypes.SetEquals(types)));
    }

    /// <param name="Filters">The distinct filters in force. Null lets every event pass.</param>
    /// <param name="IgnoredTypes">Those of all members. An undeclared member ignores none.</param>
    /// <param name="IsMixed">Whether the members differ in their filters or methods.</param>
    private sealed record Summary(FilterRules?[] Filters, HashSet<string> IgnoredTypes, bool IsMixed);
}
