namespace ActorCluster.Core.Raft.Membership;

/// <summary>
/// Admits a node without usable data as a new member. A former member with its name is removed first: the node may have forgotten that
/// member's votes and acknowledgements (§5.2), so it must not count as that member. Each step is an ordinary membership change, which only
/// a majority of the others can commit. Any member can continue an interrupted replacement, and a finished one changes nothing.
/// </summary>
/// <param name="New">The new member. Its ID was never used before.</param>
/// <param name="OldId">The ID of the member that it replaces; 0 if there is none.</param>
internal sealed record MemberReplacement(MemberInfo New, ulong OldId)
{
    /// <summary>A permanent learner stays one. Returns null if there is no member to replace, and none may be added.</summary>
    public static MemberReplacement? Plan(Configuration members, MemberInfo node, bool mayAdd) => members.Find(node.Name) switch
    {
        { } old => new(node with { IsToVote = members.IsVoter(old.Name) || old.IsToVote }, old.Id),
        null when mayAdd => new(node with { IsToVote = true }, 0),
        null => null,
    };

    /// <summary>The changes that are left, in order. There are none once a later member has the name.</summary>
    public IReadOnlyList<ConfigurationChange> ChangesIn(Configuration latest) => latest.Find(New.Name) switch
    {
        null => [new ConfigurationChange.AddLearner(New)],
        { } member when member.Id == OldId => [new ConfigurationChange.Remove(New.Name), new ConfigurationChange.AddLearner(New)],
        _ => [],
    };

    public bool IsDoneIn(Configuration committed) => committed.Find(New.Name)?.Id == New.Id;
}
