using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Spaces;

/// <summary>A member of the cluster, as the placement sees it.</summary>
internal sealed record PlacementNode(NodeId Name, string Zone, bool IsUp, bool IsDraining)
{
    public bool TakesReplicas => IsUp && !IsDraining;
}

/// <summary>
/// Decides where replicas go. In order of importance: a space has all its replicas on members that stay, they are in different zones, and
/// nodes have equally many. Each move improves one of these without harming an earlier one, so the moves end. A node that is merely down
/// keeps its replicas, because it usually returns sooner than they could be copied.
/// </summary>
internal sealed class Placement
{
    /// <summary>A restore would otherwise start all spaces at once.</summary>
    public const int MaxFoundings = 8;

    private readonly Dictionary<NodeId, PlacementNode> _nodes;
    private readonly Dictionary<NodeId, int> _replicas;
    private readonly Dictionary<NodeId, int> _leaders;
    private readonly Dictionary<long, Space> _changed = [];
    private readonly ulong _cluster;
    private int _freeMoves;

    private Placement(IEnumerable<Space> placed, IReadOnlyList<PlacementNode> nodes, ulong cluster)
    {
        (_nodes, _cluster) = (nodes.ToDictionary(node => node.Name), cluster);
        (_replicas, _leaders) = (nodes.ToDictionary(node => node.Name, _ => 0), nodes.ToDictionary(node => node.Name, _ => 0));
        foreach (var space in placed)
        {
            Count(space.Layout, 1);
        }
    }

    private IEnumerable<PlacementNode> Takers => _nodes.Values.Where(node => node.TakesReplicas);

    /// <summary>Returns the spaces whose layouts change next, each with its new one.</summary>
    /// <param name="spaces">All spaces.</param>
    /// <param name="nodes">All members.</param>
    /// <param name="cluster">The cluster's ID.</param>
    /// <param name="maxMoves">How many spaces may copy a replica at once. Those that wait for a node that is down do not count.</param>
    public static IReadOnlyList<Space> Next(IReadOnlyList<Space> spaces, IReadOnlyList<PlacementNode> nodes, ulong cluster, int maxMoves)
    {
        var placed = spaces.Where(space => space.Layout.Cluster == cluster).ToList();
        var placement = new Placement(placed, nodes, cluster);
        var active = placed.Where(placement.IsAllUp).ToLookup(space => space.Layout.Stage);
        var foundings = active[SpaceStage.Founding].Count() + active[SpaceStage.Restoring].Count();
        placement._freeMoves = maxMoves - active[SpaceStage.Moving].Count();
        foreach (var space in spaces.Where(placement.NeedsFounding).Take(MaxFoundings - foundings))
        {
            placement.Found(space);
        }

        placed.Where(space => space.Layout.IsServedIn(cluster)).ToList().ForEach(placement.Repair);
        var settled = active[SpaceStage.Settled].ToList();
        settled.ForEach(placement.Spread);
        placement.Balance(settled);
        return placement._changed.Count > 0 || active[SpaceStage.Moving].Any()
            ? [.. placement._changed.Values]
            : LeaderBalance.Next(settled, placement.Takers.ToDictionary(node => node.Name, node => placement._leaders[node.Name]));
    }

    private bool IsAllUp(Space space) => space.Layout.Replicas.All(replica => _nodes.GetValueOrDefault(replica.Node) is { IsUp: true });

    private bool NeedsFounding(Space space) => space.Layout.Cluster != _cluster || (!space.Layout.IsServedIn(_cluster) && !IsAllUp(space));

    private void Found(Space space)
    {
        List<Seat> replicas = [];
        while (replicas.Count < space.ReplicaCount && BestFor(replicas, excluded: replicas) is { } next)
        {
            replicas.Add(new(next.Name, MemberInfo.FounderId(next.Name)));
        }

        if (replicas.Count > 0)
        {
            var (version, stage) = (space.Layout.Version + 1, space.Layout.HasData ? SpaceStage.Restoring : SpaceStage.Founding);
            var leader = replicas.Select(replica => replica.Node).MinBy(node => _leaders[node]);
            Change(space, new(version, _cluster, space.GroupAt(_cluster, version), stage, replicas, [], leader));
        }
    }

    /// <summary>Replaces a replica on a removed or draining node, or adds a missing one. A move to a removed node never ends.</summary>
    private void Repair(Space space)
    {
        var layout = space.Layout;
        var mayBegin = layout.Stage == SpaceStage.Settled && _freeMoves > 0;
        var gone = First(layout, node => node is null) ?? (mayBegin ? First(layout, node => node!.IsDraining) : null);
        var isNeeded = gone is null
            ? mayBegin && layout.Replicas.Count < space.ReplicaCount
            : mayBegin || layout.Stage == SpaceStage.Moving;
        if (isNeeded && BestFor([.. layout.Replicas.Where(replica => replica != gone)], [.. layout.All]) is { } target)
        {
            Move(space, gone, target);
        }
    }

    private void Spread(Space space)
    {
        foreach (var replica in space.Layout.Replicas.Where(replica => MayMove(space) && SameZone(space, replica, replica.Node) > 0))
        {
            if (BestFor([.. space.Layout.Replicas.Where(other => other != replica)], space.Layout.Replicas) is { } target
                && SameZone(space, replica, target.Name) < SameZone(space, replica, replica.Node))
            {
                Move(space, replica, target);
            }
        }
    }

    private void Balance(List<Space> settled)
    {
        var held = settled.SelectMany(space => space.Layout.Replicas, (space, replica) => (Space: space, Replica: replica))
            .ToLookup(each => each.Replica.Node);
        while (_freeMoves > 0 && Moves().FirstOrDefault() is ({ } space, var replica, { } target))
        {
            Move(space, replica, target);
        }

        IEnumerable<(Space?, Seat, PlacementNode?)> Moves() =>
            from source in Takers.OrderByDescending(node => _replicas[node.Name])
            from target in Takers.Where(node => _replicas[node.Name] + 1 < _replicas[source.Name]).OrderBy(node => _replicas[node.Name])
            from each in held[source.Name]
            where SameZone(each.Space, each.Replica, target.Name) <= SameZone(each.Space, each.Replica, source.Name)
                && MayMove(each.Space) && each.Space.Layout.At(target.Name) is null
            select ((Space?)each.Space, each.Replica, (PlacementNode?)target);
    }

    private bool MayMove(Space space) => _freeMoves > 0 && !_changed.ContainsKey(space.Id);

    private Seat? First(Layout layout, Func<PlacementNode?, bool> isMeant) =>
        layout.Replicas.Where(replica => isMeant(_nodes.GetValueOrDefault(replica.Node))).Cast<Seat?>().FirstOrDefault();

    /// <summary>How many other replicas would share a zone with one, if it were on the given node.</summary>
    private int SameZone(Space space, Seat replica, NodeId at) =>
        space.Layout.Replicas.Count(other => other != replica && _nodes[other.Node].Zone == _nodes[at].Zone);

    private PlacementNode? BestFor(IReadOnlyList<Seat> staying, IReadOnlyList<Seat> excluded) => Takers
        .Where(node => excluded.All(replica => replica.Node != node.Name))
        .MinBy(node => (staying.Count(replica => _nodes.GetValueOrDefault(replica.Node)?.Zone == node.Zone), _replicas[node.Name]));

    private void Move(Space space, Seat? replaced, PlacementNode target)
    {
        _freeMoves--;
        Change(space, space.Layout.With(target.Name, replaced));
    }

    private void Change(Space space, Layout next)
    {
        Count(space.Layout, space.Layout.Cluster == _cluster ? -1 : 0);
        Count(next, 1);
        _changed[space.Id] = space with { Layout = next };
    }

    private void Count(Layout layout, int change)
    {
        foreach (var (node, _) in layout.Replicas.Where(replica => _nodes.ContainsKey(replica.Node)))
        {
            _replicas[node] += change;
            _leaders[node] += node == layout.Leader ? change : 0;
        }
    }
}
