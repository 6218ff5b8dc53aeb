namespace ActorCluster.Core.Spaces;

/// <summary>What another node of a space says of a group.</summary>
internal enum GroupWitness
{
    /// <summary>The node is silent, or does not hold the group.</summary>
    None,

    /// <summary>It holds the group, by a plan that may be older than its process.</summary>
    Holds,

    /// <summary>It holds the group, by a plan that the default log's majority has confirmed.</summary>
    Confirms,
}

/// <summary>
/// Keeps a replaced group from serving again. Suppose that a space is on n1, n2 and n3, and is rebuilt from n1 while the others are down.
/// When n2 and n3 return, their plans are outdated and they are a majority of the old group. So a node that has not confirmed its plan
/// since its start needs witnesses: one node that has, or all of the group's nodes, which include n1.
/// </summary>
internal static class GroupFence
{
    public static bool AllowsUnconfirmedStart(IReadOnlyList<GroupWitness> others) =>
        others.Contains(GroupWitness.Confirms) || !others.Contains(GroupWitness.None);

    /// <summary>Whether so many of a group's nodes may commit without the others. During a move, only the group knows who votes.</summary>
    public static bool MayServeAlone(Layout layout, int nodes) => layout.Stage switch
    {
        SpaceStage.Settled => 2 * nodes > layout.Replicas.Count,
        SpaceStage.Moving => nodes > 0,
        _ => false,
    };
}
