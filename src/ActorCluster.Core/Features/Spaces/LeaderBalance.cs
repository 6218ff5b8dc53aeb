namespace ActorCluster.Core.Spaces;

/// <summary>
/// Evens out how many spaces each node leads. Leadership moves only between a space's own replicas, so it may take a chain: if n1 leads
/// two spaces, n2 one and n3 none, and n1 shares no space with n3, then n1 hands one to n2, and n2 hands its own to n3.
/// </summary>
internal static class LeaderBalance
{
    /// <summary>Commands wait during a transfer, so few begin at once.</summary>
    private const int MaxChains = 16;

    /// <param name="settled">The spaces whose leaders may change.</param>
    /// <param name="leaders">The nodes that may lead, and how many spaces each does. This method changes the numbers.</param>
    public static IReadOnlyList<Space> Next(IReadOnlyList<Space> settled, Dictionary<NodeId, int> leaders)
    {
        var led = settled.ToLookup(space => space.Layout.Leader);
        Dictionary<long, Space> changed = [];
        for (var chains = 0; chains < MaxChains && FindChain(led, leaders, changed) is { } chain; chains++)
        {
            foreach (var (space, to) in chain)
            {
                leaders[space.Layout.Leader]--;
                leaders[to]++;
                changed[space.Id] = space with { Layout = space.Layout with { Version = space.Layout.Version + 1, Leader = to } };
            }
        }

        return [.. changed.Values];
    }

    /// <summary>Searches breadth-first from the busiest nodes. A node that a busier one has reached needs no second visit.</summary>
    private static List<(Space Space, NodeId To)>? FindChain(
        ILookup<NodeId, Space> led, Dictionary<NodeId, int> leaders, Dictionary<long, Space> changed)
    {
        Dictionary<NodeId, Space?> reachedBy = [];
        foreach (var source in leaders.Keys.OrderByDescending(node => leaders[node]).Where(node => reachedBy.TryAdd(node, null)))
        {
            for (var queue = new Queue<NodeId>([source]); queue.TryDequeue(out var node);)
            {
                if (leaders[node] + 1 < leaders[source])
                {
                    return ChainTo(node, reachedBy);
                }

                foreach (var space in led[node].Where(space => !changed.ContainsKey(space.Id)))
                {
                    var others = space.Layout.Replicas.Select(replica => replica.Node).Where(leaders.ContainsKey);
                    foreach (var next in others.Where(other => reachedBy.TryAdd(other, space)))
                    {
                        queue.Enqueue(next);
                    }
                }
            }
        }

        return null;
    }

    private static List<(Space Space, NodeId To)> ChainTo(NodeId end, Dictionary<NodeId, Space?> reachedBy)
    {
        List<(Space Space, NodeId To)> chain = [];
        for (var to = end; reachedBy[to] is { } space; to = space.Layout.Leader)
        {
            chain.Add((space, to));
        }

        return chain;
    }
}
