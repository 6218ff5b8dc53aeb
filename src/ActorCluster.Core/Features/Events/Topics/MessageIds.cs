using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <summary>
/// The message IDs that a topic has seen within its window. They outlive their events. A row for each ID finds duplicates, and a queue
/// gives the order in which to forget them. The queue is stored in pages, and only its two ends are in memory.
/// <code>
/// ById   topic id           → offset at digest
/// Pages  topic page-number  → (id offset at digest)…
/// Ends   topic              → the queue's numbers and ends at the last checkpoint
/// </code>
/// </summary>
internal sealed class MessageIds(IStore store, string topic)
{
    private const int PageSize = 32;

    public static readonly Table ById = new(32);

    private static readonly Table Pages = new(33);
    private static readonly Table Ends = new(34);

    private readonly byte[] _prefix = new StoreKey().Text(topic).Span.ToArray();
    private readonly StoreKey _key = new();
    private Queue<SeenId> _oldest = [];
    private Queue<SeenId> _newest = [];
    private long _firstPage;
    private long _nextPage;
    private long _newestUnixMs;
    private bool _isChanged;
    private int _longestId;

    public long HeapBytes => (_oldest.Count + _newest.Count) * (128 + (2 * _longestId));

    public int Count => checked((int)(_oldest.Count + ((_nextPage - _firstPage) * PageSize) + _newest.Count));

    /// <summary>Through when IDs are next worth an entry of the log that forgets them: a minute of them at a time.</summary>
    public long? NextToForgetUnixMs => _oldest.TryPeek(out var oldest) ? Math.Min(_newestUnixMs, oldest.AtUnixMs + 60_000) : null;

    /// <summary>The IDs as they are now, the oldest first.</summary>
    /// <param name="rows">A snapshot of the store as it is now.</param>
    public IEnumerable<SeenId> Capture(IStoreReader rows)
    {
        var first = _firstPage;
        var pages = Enumerable.Range(0, (int)(_nextPage - first)).SelectMany(page => Decode(new(rows.Get(Pages, KeyOf(first + page)))));
        return _oldest.ToArray().Concat(pages).Concat(_newest.ToArray());
    }

    /// <summary>The entry of the event with this ID, if it was published after a time.</summary>
    public SeenId? EntryOf(string id, long afterUnixMs)
    {
        if (id.Length == 0 || _oldest.Count == 0 || store.Get(ById, KeyOf(id)) is not { } row)
        {
            return null;
        }

        var reader = new CompactReader(row);
        return Read(id, ref reader) is var seen && seen.AtUnixMs > afterUnixMs ? seen : null;
    }

    public void Add(SeenId seen)
    {
        Index(seen);
        (_newestUnixMs, _isChanged) = (seen.AtUnixMs, true);
        _longestId = Math.Max(_longestId, seen.Id.Length);
        (_oldest.Count == 0 ? _oldest : _newest).Enqueue(seen);
        if (_newest.Count == PageSize)
        {
            store.Put(Pages, KeyOf(_nextPage++), Encode(new RecordWriter(), _newest));
            _newest.Clear();
        }
    }

    public void Forget(long throughUnixMs)
    {
        while (_oldest.TryPeek(out var oldest) && oldest.AtUnixMs <= throughUnixMs)
        {
            // If the clock went back, an ID can be in the queue twice. Every release forgets it with its older entry.
            store.Delete(ById, KeyOf(_oldest.Dequeue().Id));
            _isChanged = true;
            if (_oldest.Count == 0 && _firstPage < _nextPage)
            {
                _oldest = new(Decode(new(store.Get(Pages, KeyOf(_firstPage)))));
                store.Delete(Pages, KeyOf(_firstPage++));
            }
            else if (_oldest.Count == 0)
            {
                (_oldest, _newest) = (_newest, _oldest);
            }
        }
    }

    /// <summary>Writes the queue's ends for a checkpoint.</summary>
    public void Flush()
    {
        if (_isChanged)
        {
            var row = new RecordWriter();
            row.Numbers(_firstPage, _nextPage, _newestUnixMs, _oldest.Count);
            store.Put(Ends, _prefix, Encode(row, _oldest.Concat(_newest)));
            _isChanged = false;
        }
    }

    /// <summary>Reads the queue's ends if the store comes from a checkpoint.</summary>
    public void Load()
    {
        if (store.Get(Ends, _prefix) is { } row)
        {
            var reader = new CompactReader(row);
            (_firstPage, _nextPage, _newestUnixMs, var oldest) = (reader.Number(), reader.Number(), reader.Number(), (int)reader.Number());
            (_oldest, _newest) = (new(Decode(reader).Take(oldest)), new(Decode(reader).Skip(oldest)));
            _longestId = _oldest.Concat(_newest).Max(seen => (int?)seen.Id.Length) ?? 0;
        }
    }

    /// <summary>The topic leaves the heap, so no later checkpoint will correct its row.</summary>
    public void DeleteEnds() => store.Delete(Ends, _prefix);

    /// <summary>Updates the rows by ID in a checkpoint whose queue was replaced with that of a later checkpoint.</summary>
    /// <param name="before">The rows with the earlier queue.</param>
    public void FollowQueue(IStoreReader before)
    {
        var earlier = QueueIn(before);
        var later = QueueIn(store);
        foreach (var seen in IdsOfPages(before, earlier.FirstPage, Math.Min(earlier.NextPage, later.FirstPage)).Concat(earlier.Ends))
        {
            store.Delete(ById, KeyOf(seen.Id));
        }

        foreach (var seen in IdsOfPages(store, Math.Max(earlier.NextPage, later.FirstPage), later.NextPage).Concat(later.Ends))
        {
            Index(seen);
        }
    }

    private (long FirstPage, long NextPage, IEnumerable<SeenId> Ends) QueueIn(IStoreReader rows)
    {
        if (rows.Get(Ends, _prefix) is not { } row)
        {
            return (0, 0, []);
        }

        var reader = new CompactReader(row);
        var (firstPage, nextPage, _, _) = (reader.Number(), reader.Number(), reader.Number(), reader.Number());
        return (firstPage, nextPage, Decode(reader));
    }

    private IEnumerable<SeenId> IdsOfPages(IStoreReader rows, long from, long to) =>
        rows.Rows(Pages, KeyOf(from).Span.ToArray(), KeyOf(to).Span.ToArray()).SelectMany(page => Decode(new(page.Value)));

    private void Index(SeenId seen)
    {
        var row = new RecordWriter();
        row.Begin(40, 0);
        Write(row, seen);
        store.Put(ById, KeyOf(seen.Id), row.Written.Span);
    }

    private static void Write(RecordWriter row, SeenId seen) =>
        row.Numbers(seen.Offset, seen.AtUnixMs, (long)seen.Digest.Content, (long)seen.Digest.Command);

    private static SeenId Read(string id, ref CompactReader reader) =>
        new(id, reader.Number(), reader.Number(), new((ulong)reader.Number(), (ulong)reader.Number()));

    private static ReadOnlySpan<byte> Encode(RecordWriter row, IEnumerable<SeenId> ids)
    {
        foreach (var seen in ids)
        {
            row.Text(seen.Id);
            Write(row, seen);
        }

        return row.Written.Span;
    }

    private static IEnumerable<SeenId> Decode(CompactReader reader)
    {
        while (!reader.IsAtEnd)
        {
            yield return Read(reader.Text(), ref reader);
        }
    }

    private StoreKey KeyOf(string id) => _key.Clear().Raw(_prefix).Text(id);

    private StoreKey KeyOf(long page) => new StoreKey().Raw(_prefix).Number(page);
}

internal readonly record struct SeenId(string Id, long Offset, long AtUnixMs, EventDigest Digest = default);
