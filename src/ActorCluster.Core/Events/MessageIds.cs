using System.Numerics;

namespace ActorCluster.Core.Events;

/// <summary>
/// The message IDs that a topic has seen within its window. They outlive their events. This is a hash table whose chains run through the
/// queue from newer entries to older ones, so forgetting the oldest entry changes no link. Hashes differ between processes; no result
/// depends on them.
/// </summary>
internal sealed class MessageIds
{
    private const long None = 0;

    private readonly MessageIdQueue _queue = new();

    /// <summary>The position of each bucket's newest entry. The length is 0 or a power of two.</summary>
    private long[] _buckets = [];
    private long _newestUnixMs;

    public int Count => _queue.Count;

    /// <summary>Through when IDs are next worth an entry of the log that forgets them: a minute of them at a time.</summary>
    public long? NextToForgetUnixMs => Count > 0 ? Math.Min(_newestUnixMs, _queue.AtUnixMsOf(_queue.First) + 60_000) : null;

    /// <inheritdoc cref="MessageIdQueue.Capture"/>
    public IEnumerable<SeenId> Capture() => _queue.Capture();

    /// <summary>The offset of the event with this ID, if it was published after a time.</summary>
    public long? Find(string id, long afterUnixMs) => EntryOf(id, afterUnixMs)?.Offset;

    public SeenId? EntryOf(string id, long afterUnixMs)
    {
        var position = id.Length > 0 && Count > 0 ? NewestOf(id) : None;
        var isKnown = position != None && !_queue[position].IsForgotten && _queue.AtUnixMsOf(position) > afterUnixMs;
        return isKnown ? _queue.Read(position) : null;
    }

    public void Add(SeenId seen)
    {
        if (Count >= 2 * _buckets.Length)
        {
            Resize(Math.Max(1, Count));
        }

        var position = _queue.Enqueue(seen);
        _queue[position].Hash = seen.Id.GetHashCode();
        Link(position);
        _newestUnixMs = seen.AtUnixMs;
    }

    public void Forget(long throughUnixMs)
    {
        for (; Count > 0 && _queue.AtUnixMsOf(_queue.First) <= throughUnixMs; _queue.Dequeue())
        {
            // If the clock went back, an ID can be in the queue twice. Every release forgets it with its older entry.
            var hash = _queue[_queue.First].Hash;
            if (WithHash(hash, BucketOf(hash)) != _queue.First)
            {
                _queue[NewestOf(_queue.Read(_queue.First).Id)].IsForgotten = true;
            }
        }

        if (Count < _buckets.Length / 4)
        {
            Resize(Count);
        }
    }

    private ref long BucketOf(int hash) => ref _buckets[hash & (_buckets.Length - 1)];

    private long NewestOf(string id)
    {
        var hash = id.GetHashCode();
        var position = WithHash(hash, BucketOf(hash));
        while (position != None && _queue.Read(position).Id != id)
        {
            position = WithHash(hash, _queue[position].Older);
        }

        return position;
    }

    /// <summary>Follows a chain from a position to the first entry with a hash.</summary>
    private long WithHash(int hash, long position)
    {
        while (position >= _queue.First && _queue[position].Hash != hash)
        {
            position = _queue[position].Older;
        }

        return position >= _queue.First ? position : None;
    }

    private void Link(long position)
    {
        ref var header = ref _queue[position];
        ref var bucket = ref BucketOf(header.Hash);
        (header.Older, bucket) = (bucket, position);
    }

    private void Resize(int buckets)
    {
        _buckets = new long[BitOperations.RoundUpToPowerOf2((uint)buckets)];
        for (var (position, left) = (_queue.First, Count); left > 0; position = _queue.After(position), left--)
        {
            Link(position);
        }
    }
}
