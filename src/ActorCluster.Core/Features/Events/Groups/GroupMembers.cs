namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// The members of a group, and which key belongs to which. A key belongs to the member that scores highest for it (rendezvous hashing),
/// so a member that joins takes its share from all others, and no key moves between those that stay.
/// </summary>
internal sealed class GroupMembers
{
    public const int MaxCount = 1000;

    /// <summary>Stands for the empty key, which has neither an order nor an owner.</summary>
    public const ulong NoKey = 0;

    private readonly SortedList<string, GroupMember> _byName = new(StringComparer.Ordinal);

    /// <summary>Ordered by name.</summary>
    public IList<GroupMember> All => _byName.Values;

    /// <summary>Two keys with the same hash are ordered as one.</summary>
    public static ulong HashOf(string key) => key.Length == 0 ? NoKey : StableId.Of([key]);

    public GroupMember? Find(string name) => _byName.GetValueOrDefault(name);

    public GroupMember Add(string name, long generation) => _byName[name] = new GroupMember(name) { Generation = generation };

    public void Remove(GroupMember member) => _byName.Remove(member.Name);

    public GroupMember? OwnerOf(ulong key)
    {
        (GroupMember? Member, ulong Score) best = default;
        for (var i = 0; i < All.Count; i++)
        {
            var score = Score(All[i], key);
            if (score >= best.Score)
            {
                best = (All[i], score);
            }
        }

        return best.Member;
    }

    /// <summary>Faster than <see cref="OwnerOf"/>: most members are outscored by one of the first few.</summary>
    public bool Owns(GroupMember member, ulong key)
    {
        var score = Score(member, key);
        for (var i = 0; i < All.Count; i++)
        {
            if (Score(All[i], key) > score)
            {
                return false;
            }
        }

        return OwnerOf(key) == member;
    }

    public static ulong Score(GroupMember member, ulong key) => Mix(key ^ Mix(member.Hash));

    /// <summary>SplitMix64's last step: names that differ in one letter get unrelated scores.</summary>
    private static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}

internal sealed class GroupMember(string name)
{
    public string Name => name;

    public ulong Hash { get; } = GroupMembers.HashOf(name);

    public long Generation { get; set; }

    public long HeardUnixMs { get; set; }

    /// <summary>The offsets that it was handed and has not settled. <see cref="GroupBacklog"/> keeps it.</summary>
    public SortedSet<long> Held { get; } = [];

    /// <summary>The first open offset of each of its keys, if that can be handed out. <see cref="GroupBacklog"/> keeps it.</summary>
    public SortedSet<long> Ready { get; } = [];
}
