using ActorCluster.Core.Paxos;

namespace ActorCluster.Registers;

/// <summary>
/// Keeps the acceptor's journal bounded. Where its rows hold much more than the registers need, what the oldest rows alone say is written
/// anew, and they can go.
/// </summary>
/// <param name="minBytes">Less than this is never written anew.</param>
internal sealed class RegisterRows(long minBytes)
{
    private const int MaxBytesAtOnce = 1 << 20;
    private const int BytesOfEvent = 100;

    private readonly Queue<(long SequenceNr, string[] Keys, long Bytes)> _rows = new();
    private readonly Dictionary<string, Place> _places = new(StringComparer.Ordinal);
    private long _bytes;
    private long _needed;

    /// <summary>The heap that the acceptor needs for the registers.</summary>
    public long HeapBytes => _needed + (_places.Count * 1024L);

    /// <summary>Whether the oldest rows are to be written anew.</summary>
    public bool IsDue => _rows.Count > 1 && _bytes > Math.Max(minBytes, 3 * _needed);

    /// <summary>A row is written, or read.</summary>
    public void Written(long sequenceNr, IReadOnlyList<PaxosEvent> events)
    {
        var bytes = 0L;
        var keys = new List<string>();
        foreach (var journalEvent in events)
        {
            var size = BytesOfEvent + (journalEvent is PaxosEvent.Stored { Last.State.Data: { } data } ? data.Length : 0);
            bytes += size;
            switch (journalEvent)
            {
                case PaxosEvent.Stored stored:
                    Put(stored.Key, new Place(sequenceNr, size, IsWhole: true));
                    keys.Add(stored.Key);
                    break;
                case PaxosEvent.Promised promised when !_places.TryGetValue(promised.Key, out var place) || !place.IsWhole:
                    // Nothing of it is written anew. Counted as needed, promises for absent registers would stay for ever.
                    Put(promised.Key, new Place(sequenceNr, Bytes: 0, IsWhole: false));
                    keys.Add(promised.Key);
                    break;
                case PaxosEvent.Forgotten forgotten:
                    Drop(forgotten.Key);
                    break;
            }
        }

        _bytes += bytes;
        _rows.Enqueue((sequenceNr, [.. keys], bytes));
    }

    /// <summary>Takes the oldest rows away: through which one, and the registers that nothing later says all of.</summary>
    public (long Through, IReadOnlyList<string> Keys) TakeOldest()
    {
        var (through, bytes, keys) = (0L, 0L, new HashSet<string>(StringComparer.Ordinal));
        while (_rows.Count > 1 && bytes < MaxBytesAtOnce)
        {
            var row = _rows.Dequeue();
            (through, bytes) = (row.SequenceNr, bytes + row.Bytes);
            keys.UnionWith(row.Keys);
        }

        _bytes -= bytes;
        var needed = keys.Where(key => _places.TryGetValue(key, out var place) && place.SequenceNr <= through).ToList();
        needed.ForEach(Drop);
        return (through, needed);
    }

    private void Put(string key, Place place)
    {
        Drop(key);
        _places[key] = place;
        _needed += place.Bytes;
    }

    private void Drop(string key)
    {
        if (_places.Remove(key, out var place))
        {
            _needed -= place.Bytes;
        }
    }

    /// <param name="SequenceNr">The row.</param>
    /// <param name="Bytes">What the register takes there.</param>
    /// <param name="IsWhole">The row says all of the register; otherwise only a promise.</param>
    private readonly record struct Place(long SequenceNr, long Bytes, bool IsWhole);
}
