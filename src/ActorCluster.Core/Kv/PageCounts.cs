namespace ActorCluster.Core.Kv;

/// <summary>
/// Every page of a listing says how many keys are left. At an old revision, counting them anew would make it quadratic. This remembers
/// the counts of the last few listings: the next page begins with the key at which the page before was cut.
/// </summary>
internal sealed class PageCounts
{
    private readonly (KeyHistory? First, ReadOnlyMemory<byte> End, Revision Revision, long Count)[] _known =
        new (KeyHistory?, ReadOnlyMemory<byte>, Revision, long)[32];

    private int _next;

    /// <summary>How many keys there are from a key to the end of a read's range; null if that is not known.</summary>
    public long? Find(KeyHistory first, ReadRange read)
    {
        foreach (var known in _known)
        {
            if (known.First == first && known.Revision == read.Revision && known.End.Span.SequenceEqual(read.Keys.End.Span))
            {
                return known.Count;
            }
        }

        return null;
    }

    public void Remember(KeyHistory first, ReadRange read, long count)
    {
        _known[_next] = (first, read.Keys.End.ToArray(), read.Revision, count);
        _next = (_next + 1) % _known.Length;
    }
}
