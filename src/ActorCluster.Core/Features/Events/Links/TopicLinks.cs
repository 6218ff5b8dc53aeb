using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Links;

/// <summary>Links some offsets of a page with a commit.</summary>
/// <param name="Commit">The commit's number.</param>
/// <param name="IsHandler">Whether the commit has acknowledged the events. Otherwise it has published them.</param>
/// <param name="Offsets">One bit for each offset of the page.</param>
internal readonly record struct PageLink(long Commit, bool IsHandler, long Offsets);

/// <summary>
/// The links from a topic's events to commits. Neighboring offsets share a row, so a busy topic rewrites one row in the store's buffer
/// instead of adding one for each event. A topic without links never uses the store here.
/// </summary>
internal sealed class TopicLinks(Topic topic)
{
    public const int PageSize = 32;

    /// <summary>Bounds the work of one operation after retention or a deletion has removed many events.</summary>
    public const int MaxPagesTrimmed = 128;

    /// <summary>No lower offset has a link; 0 if none has.</summary>
    private long _from;

    /// <summary>Whether removed events may still have links, so that <see cref="Trim"/> must run again.</summary>
    public bool IsBehind => _from > 0 && _from < topic.Log.First;

    private IStore Store => topic.Store.Rows;

    /// <summary>Tells the topics of a loaded state that they have links.</summary>
    public static void Restore(EventStore events, IStore store)
    {
        foreach (var row in store.Rows(LinkTables.Topics, [], []))
        {
            events.Open(new StoreKeyReader(row.Key).Text()).Links._from = new CompactReader(row.Value).Number();
        }
    }

    public static List<PageLink> At(IStoreReader rows, string topic, long offset)
    {
        var page = offset / PageSize;
        return Decode(rows.Get(LinkTables.Pages, KeyOf(topic, page))).FindAll(link => (link.Offsets & BitsOf(page, offset, offset)) != 0);
    }

    /// <returns>How many events were linked. Retention may have removed some within their own commit.</returns>
    public long Add(long first, long last, long commit, bool isHandler)
    {
        first = Math.Max(first, topic.Log.First);
        if (first > last)
        {
            return 0;
        }

        if (_from == 0)
        {
            MoveTo(topic.Log.First);
        }

        for (var page = first / PageSize; page <= last / PageSize; page++)
        {
            var key = KeyOf(topic.Name, page);
            var earlier = Store.Get(LinkTables.Pages, key) ?? [];
            var added = new RecordWriter();
            added.Expect(3 * sizeof(long));
            Write(added, new(commit, isHandler, BitsOf(page, first, last)));
            Store.Share(LinkTables.Pages, key, [.. earlier, .. added.Written.Span]);
        }

        return last - first + 1;
    }

    /// <summary>Removes the links of events that were erased or have become gaps.</summary>
    public void Forget(long first, long last)
    {
        for (var page = first / PageSize; _from > 0 && page <= last / PageSize; page++)
        {
            Remove(page, BitsOf(page, first, last));
        }
    }

    /// <summary>Removes the next links before the topic's first event.</summary>
    public void Trim()
    {
        if (!IsBehind)
        {
            return;
        }

        var next = topic.Log.First;
        foreach (var (count, page) in PagesBetween(_from / PageSize, (next - 1) / PageSize).Index())
        {
            if (count == MaxPagesTrimmed)
            {
                next = page * PageSize;
                topic.Store.Touch(topic); // Wakes the leader's upkeep, which continues.
                break;
            }

            Remove(page, BitsOf(page, _from, next - 1));
        }

        MoveTo(next > topic.Log.Last ? 0 : next);
    }

    private static StoreKey KeyOf(string topic, long page) => new StoreKey().Text(topic).Number(page);

    private static long BitsOf(long page, long first, long last)
    {
        var lowest = (int)Math.Max(first - (page * PageSize), 0);
        var highest = (int)Math.Min(last - (page * PageSize), PageSize - 1);
        return (1L << (highest + 1)) - (1L << lowest);
    }

    private static void Write(RecordWriter row, PageLink link) => row.Numbers(link.Commit, link.IsHandler ? 1 : 0, link.Offsets);

    private static List<PageLink> Decode(byte[]? row)
    {
        List<PageLink> links = [];
        for (var reader = new CompactReader(row); !reader.IsAtEnd;)
        {
            links.Add(new(reader.Number(), reader.Flag(), reader.Number()));
        }

        return links;
    }

    /// <summary>Steady retention removes a few events at a time, and a scan would empty the store's buffer each time.</summary>
    private IEnumerable<long> PagesBetween(long first, long last) => last - first < 8
        ? Enumerable.Sequence(first, last, 1)
        : Store.Rows(LinkTables.Pages, KeyOf(topic.Name, first).Span.ToArray(), KeyOf(topic.Name, last + 1).Span.ToArray())
            .Select(row => new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number());

    private void Remove(long page, long offsets)
    {
        var key = KeyOf(topic.Name, page);
        if (Store.Get(LinkTables.Pages, key) is not { } row)
        {
            return;
        }

        var kept = new RecordWriter();
        kept.Expect(row.Length);
        foreach (var link in Decode(row))
        {
            var removed = link.Offsets & offsets;
            if (removed != 0)
            {
                CommitLinks.Release(Store, link.Commit, long.PopCount(removed));
            }

            if (removed != link.Offsets)
            {
                Write(kept, link with { Offsets = link.Offsets & ~offsets });
            }
        }

        if (kept.Length == 0)
        {
            Store.Delete(LinkTables.Pages, key);
        }
        else
        {
            Store.Put(LinkTables.Pages, key, kept.Written.Span);
        }
    }

    private void MoveTo(long from)
    {
        _from = from;
        var key = new StoreKey().Text(topic.Name);
        if (from == 0)
        {
            Store.Delete(LinkTables.Topics, key);
        }
        else
        {
            Store.PutNumbers(LinkTables.Topics, key, from);
        }
    }
}
