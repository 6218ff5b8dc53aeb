using ActorCluster.Core.Raft;

namespace ActorCluster.Replication;

/// <summary>Holds back votes and acknowledgements until the state that they promise is on disk.</summary>
/// <param name="after">The number of the last append before this gate; replies to it and to earlier ones are ignored.</param>
internal sealed class PersistGate(long after = 0)
{
    private readonly Queue<(long AppendId, EntryId Through)> _writing = new();
    private readonly Queue<(long AppendId, IReadOnlyList<Envelope> Envelopes)> _held = new();
    private long _lastAppend = after;
    private long _lastPersisted = after;

    /// <summary>The number of the last append.</summary>
    public long LastAppend => _lastAppend;

    /// <summary>Whether all appends are on disk.</summary>
    public bool IsAllPersisted => _lastPersisted == _lastAppend;

    /// <summary>Registers the next append to the journal, and returns its number.</summary>
    /// <param name="through">The log's last entry once this append is on disk.</param>
    public long Append(EntryId through)
    {
        _writing.Enqueue((++_lastAppend, through));
        return _lastAppend;
    }

    /// <summary>True if all appends are on disk, so that the envelopes may be sent at once. Otherwise the gate keeps them.</summary>
    public bool MaySend(IReadOnlyList<Envelope> envelopes)
    {
        if (IsAllPersisted)
        {
            return true;
        }

        if (envelopes.Count > 0)
        {
            _held.Enqueue((_lastAppend, envelopes));
        }

        return false;
    }

    /// <summary>Records that all appends up to and including this one are on disk.</summary>
    /// <param name="appendId">The append's number.</param>
    /// <returns>
    /// The log's last entry on disk; the number of writes that ended with it, each of which is an input of the rules; and the messages to
    /// send now.
    /// </returns>
    public (EntryId Through, int Writes, IReadOnlyList<Envelope> Released) Persisted(long appendId)
    {
        var (through, writes) = (EntryId.Zero, 0);
        while (_writing.TryPeek(out var written) && written.AppendId <= appendId)
        {
            _writing.Dequeue();
            (through, writes) = (written.Through, written.Through == through ? writes + 1 : 1);
        }

        _lastPersisted = Math.Max(_lastPersisted, appendId);
        IReadOnlyList<Envelope> released = [];
        while (_held.TryPeek(out var held) && held.AppendId <= appendId)
        {
            var envelopes = _held.Dequeue().Envelopes;
            released = released.Count == 0 ? envelopes : [.. released, .. envelopes];
        }

        return (through, writes, released);
    }
}
