using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Spaces;

/// <summary>
/// The steps by which a space's leader makes its group match the layout. A new replica catches up as a learner and votes before an old one
/// goes. Only a replica that is replaced on its own node goes first, because a group has one member of a name.
/// </summary>
internal static class ReplicaChanges
{
    public static bool IsSettled(Configuration members, Layout layout) =>
        HasAllVoters(members, layout) && members.Members.Count == layout.Replicas.Count;

    /// <summary>Null while a learner catches up, and once the group is settled.</summary>
    /// <param name="members">The group's committed configuration.</param>
    /// <param name="layout">What it is to become.</param>
    /// <param name="cluster">The members of the default log, which have the nodes' addresses.</param>
    public static ConfigurationChange? Next(Configuration members, Layout layout, Configuration cluster)
    {
        var unwanted = members.Members.Where(member => !layout.Replicas.Contains(new(member.Name, member.Id)));
        foreach (var name in unwanted.Select(member => member.Name))
        {
            if (members.IsLearner(name) || layout.Replicas.Any(replica => replica.Node == name) || HasAllVoters(members, layout))
            {
                return new ConfigurationChange.Remove(name);
            }
        }

        var missing =
            from replica in layout.Replicas
            let node = cluster.Find(replica.Node)
            where node is not null && members.Find(replica.Node) is null
            select new MemberInfo(replica.Node, replica.MemberId, node.Remoting, node.Client, node.Http, IsToVote: true);
        return missing.FirstOrDefault() is { } added ? new ConfigurationChange.AddLearner(added) : null;
    }

    /// <summary>
    /// Whether a replica that has left its group has no write that the others lack. That holds if it never voted, or if its own log shows
    /// its removal or its successor's vote: it then matched the leader's log at the end of the move (§5.3). A replica that was down or had
    /// failed may have entries that a majority has lost since.
    /// </summary>
    /// <param name="members">The latest configuration in the replica's log.</param>
    /// <param name="memberId">The replica's member ID.</param>
    /// <param name="layout">The group's layout, which no longer has the replica.</param>
    public static bool IsReplaced(Configuration members, ulong memberId, Layout layout) =>
        !Votes(members, memberId) || layout.Replicas.All(replica => Votes(members, replica.MemberId));

    private static bool Votes(Configuration members, ulong memberId) => members.Find(memberId) is { } found && members.IsVoter(found.Name);

    private static bool HasAllVoters(Configuration members, Layout layout) =>
        !members.IsJoint && layout.Replicas.All(each => members.IsVoter(each.Node) && members.Find(each.Node)!.Id == each.MemberId);
}
