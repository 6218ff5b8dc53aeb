using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Membership;
using ActorCluster.Core.Spaces;
using Xunit;

namespace ActorCluster.Core.Tests.Spaces;

/// <summary>A plan, and groups that follow it one membership change at a time, as far as their nodes are up.</summary>
internal sealed class SimulatedSpaces(int maxMoves)
{
    private readonly Dictionary<long, Configuration> _groups = [];

    public ulong Cluster { get; set; } = 7;

    public List<Space> Spaces { get; } = [];

    public List<PlacementNode> Nodes { get; } = [];

    /// <summary>How many replicas were added to groups that served.</summary>
    public int Copies { get; private set; }

    public void AddNode(string zone = "", string? name = null) => Nodes.Add(new(new(name ?? $"n{Nodes.Count + 1}"), zone, true, false));

    public void AddSpaces(int count, int replicas = 3) =>
        Spaces.AddRange([.. Enumerable.Range(Spaces.Count, count).Select(id => new Space(id, $"s{id}", replicas, 0, Layout.None))]);

    public int[] Held() => CountOf(Spaces.SelectMany(space => space.Layout.Replicas, (_, replica) => replica.Node));

    public int[] Led() => CountOf(Spaces.Select(space => space.Layout.Leader));

    /// <summary>Whether a node may die for good, and be removed.</summary>
    public bool MayRemove(NodeId dead)
    {
        return Spaces.Where(space => space.Layout.IsServedIn(Cluster) && space.Layout.At(dead) is not null)
            .All(space => space.Layout.HasMajority(Stays, hasLeader: _groups[space.Id].IsQuorum(Stays)));

        bool Stays(NodeId node) => node != dead && IsUp(node);
    }

    public void Settle()
    {
        for (var rounds = 0; Step(); rounds++)
        {
            Assert.True(rounds < 10_000, "the placement does not come to rest");
        }
    }

    /// <summary>One decision of the placement, and one step of each group. Returns whether anything has changed.</summary>
    public bool Step()
    {
        var next = Placement.Next(Spaces, Nodes, Cluster, maxMoves);
        var (busy, begun) = (Spaces.Count(space => space.Layout.Stage == SpaceStage.Moving && IsUp(space.Layout)), 0);
        foreach (var space in next)
        {
            var (before, after) = (Spaces[(int)space.Id].Layout, space.Layout);
            Assert.Equal(before.Version + 1, after.Version);
            Assert.Distinct(after.Replicas.Select(replica => replica.Node));
            Assert.Contains(after.Leader, after.Replicas.Select(replica => replica.Node));
            Assert.True(!before.IsServedIn(Cluster) || !before.All.Except(after.All).Any(), "a replica is dropped before its group agrees");
            begun += before.Stage == SpaceStage.Settled && after.Stage == SpaceStage.Moving ? 1 : 0;
            Spaces[(int)space.Id] = space;
        }

        Assert.True(begun == 0 || busy + begun <= maxMoves, $"{begun} moves begin beside {busy}");
        var following = Spaces.Where(space => space.Layout.Cluster == Cluster && space.Layout.Stage != SpaceStage.Settled).ToList();
        return following.Count(Follow) + next.Count > 0;
    }

    private int[] CountOf(IEnumerable<NodeId> nodes) =>
        nodes.CountBy(node => node).ToDictionary() is var counts ? [.. Nodes.Select(node => counts.GetValueOrDefault(node.Name))] : [];

    private bool IsUp(NodeId name) => Nodes.Exists(node => node.Name == name && node.IsUp);

    private bool IsUp(Layout layout) => layout.Replicas.All(replica => IsUp(replica.Node));

    private bool Follow(Space space)
    {
        var layout = space.Layout;
        var members = layout.Stage == SpaceStage.Moving
            ? _groups[space.Id]
            : _groups[space.Id] = new(layout.Replicas.Select(replica => new MemberInfo(replica.Node, replica.MemberId)));
        if (!members.IsQuorum(IsUp) || (layout.Stage != SpaceStage.Moving && !IsUp(layout)))
        {
            return false;
        }

        if (ReplicaChanges.IsSettled(members, layout))
        {
            Spaces[(int)space.Id] = space with { Layout = layout.Settled() };
            return true;
        }

        var known = new Configuration(layout.Replicas.Select(each => each.Node).Where(name => Nodes.Exists(node => node.Name == name)));
        var change = ReplicaChanges.Next(members, layout, known)
            ?? members.Learners.Where(IsUp).Select(learner => new ConfigurationChange.Promote(learner)).FirstOrDefault();
        if (change is not null)
        {
            var changed = MembershipRules.Next(members, change).Next!;
            _groups[space.Id] = changed.IsJoint ? MembershipRules.EndOf(changed) : changed;
            Copies += change is ConfigurationChange.AddLearner ? 1 : 0;
        }

        return change is not null;
    }
}
