namespace ActorCluster.Core.Kv;

/// <content>
/// Each node counts its keys that exist now. Counting a range then takes O(log n), and reads of the newest revision pass over deleted
/// keys, of which every lock and queue leaves many until the next compaction.
/// </content>
internal sealed partial class KeyTree
{
    /// <summary>A key of the tree was created (1) or deleted (-1).</summary>
    public void ChangeLive(ReadOnlySpan<byte> key, int change)
    {
        for (var node = root; node is not null; node = node is Branch branch ? branch.Children[branch.ChildFor(key)] : null)
        {
            node.Live += change;
        }
    }

    /// <param name="keys">Not a single key.</param>
    public int CountLive(KeyRange keys) => Math.Max(0, RankOfEnd(keys) - RankOf(keys.Key.Span));

    /// <summary>The keys of a range that exist now. No key may be created or deleted meanwhile.</summary>
    public IEnumerable<KeyHistory> WalkLive(KeyRange keys, bool backwards = false)
    {
        if (keys.IsSingle)
        {
            if (Find(keys.Key.Span) is { Live: not null } single)
            {
                yield return single;
            }

            yield break;
        }

        var (first, end) = (RankOf(keys.Key.Span), RankOfEnd(keys));
        while (first < end)
        {
            for (var (leaf, at) = PlaceOf(backwards ? end - 1 : first); first < end && at >= 0 && at < leaf.Count; at += backwards ? -1 : 1)
            {
                if (leaf.Items[at].Live is not null)
                {
                    (first, end) = backwards ? (first, end - 1) : (first + 1, end);
                    yield return leaf.Items[at];
                }
            }
        }
    }

    /// <summary>How many keys exist in the first items or children of a node.</summary>
    private static int LiveIn(Node node, int count)
    {
        var live = 0;
        for (var i = 0; i < count; i++)
        {
            live += LiveAt(node, i);
        }

        return live;
    }

    private static int LiveAt(Node node, int at) =>
        node is Branch branch ? branch.Children[at].Live : ((Leaf)node).Items[at].Live is null ? 0 : 1;

    private static (Node Right, ReadOnlyMemory<byte> Separator) Split(Node node, ReadOnlySpan<byte> coming)
    {
        var (right, separator) = node.Split(coming);
        right.Live = LiveIn(right, right.Count);
        node.Live -= right.Live;
        return (right, separator);
    }

    private int RankOfEnd(KeyRange keys) => keys.IsOpenEnded ? root.Live : RankOf(keys.End.Span);

    /// <summary>How many existing keys stand before a key.</summary>
    private int RankOf(ReadOnlySpan<byte> key)
    {
        var (node, rank) = (root, 0);
        while (node is Branch branch)
        {
            var child = branch.ChildFor(key);
            (node, rank) = (branch.Children[child], rank + LiveIn(branch, child));
        }

        var at = ((Leaf)node).Search(key);
        at = at < 0 ? ~at : at;
        return rank + (node.Live == node.Count ? at : LiveIn(node, at));
    }

    private (Leaf Leaf, int At) PlaceOf(int rank)
    {
        for (var node = root; ;)
        {
            var at = 0;
            for (; rank >= LiveAt(node, at); at++)
            {
                rank -= LiveAt(node, at);
            }

            if (node is Leaf leaf)
            {
                return (leaf, at);
            }

            node = ((Branch)node).Children[at];
        }
    }
}
