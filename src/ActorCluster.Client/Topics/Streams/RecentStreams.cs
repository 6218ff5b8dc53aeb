namespace ActorCluster.Client.Topics.Streams;

/// <summary>
/// The short streams that a table's subscription has delivered from their first event on. Their rows need no request.
/// <para>
/// A waiting event may have been erased since. So the table replaces this object when it notices an erasure, and only streams that begin
/// after its next load are kept. Any erasure of those is one that the table has yet to notice.
/// </para>
/// </summary>
internal sealed class RecentStreams
{
    private const int MaxEventBytes = 2 << 10;
    private const int MaxEvents = 512;

    /// <summary>A table that is further behind gains by loading: it gets later events too, and writes each row less often.</summary>
    private const int MaxBatchEvents = 16;

    private readonly Dictionary<string, StreamEvent[]> _byKey = [];
    private long _firstLoadedThrough = long.MaxValue;
    private int _added;

    public static bool MayKeep(Event each) => each is StreamEvent
        && each.RawData.Span.Length + each.Headers.Sum(header => header.Key.Length + header.Value.Length) <= MaxEventBytes;

    /// <summary>Takes every batch of the subscription, in order.</summary>
    public void Add(IReadOnlyList<Event> batch)
    {
        _added += batch.Count;
        if (_added > MaxEvents)
        {
            _byKey.Clear();
            _added = 0;
        }

        foreach (var each in batch)
        {
            var earlier = _byKey.Remove(each.Key, out var kept) ? kept : [];
            var isWanted = batch.Count <= MaxBatchEvents && each.Offset > _firstLoadedThrough;
            if (isWanted && each is StreamEvent next && next.Version == earlier.Length + 1)
            {
                _byKey[each.Key] = [.. earlier, next];
            }
        }
    }

    /// <summary>The rows of loaded streams may be ahead of the subscription, and must not go back.</summary>
    public void Loaded(List<string> keys, long throughOffset)
    {
        _firstLoadedThrough = Math.Min(_firstLoadedThrough, throughOffset);
        keys.ForEach(key => _byKey.Remove(key));
    }

    /// <returns>Null unless all these streams are here.</returns>
    public List<StreamEvent[]>? Find(List<string> keys) =>
        keys.Count > 0 && keys.TrueForAll(_byKey.ContainsKey) ? keys.ConvertAll(key => _byKey[key]) : null;
}
