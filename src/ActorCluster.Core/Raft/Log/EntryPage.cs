namespace ActorCluster.Core.Raft.Log;

/// <summary>Consecutive committed entries, and the ID of the entry before them.</summary>
internal sealed record EntryPage(EntryId Previous, IReadOnlyList<Entry> Entries)
{
    /// <summary>The weight of a full page. A page is larger only if a single write to the journal was.</summary>
    public const int FullBytes = 1 << 20;

    public EntryId Last => Entries.Count == 0 ? Previous : Entries[^1].Id;

    /// <returns>Null if the index is neither that of an entry nor of <see cref="Previous"/>.</returns>
    public EntryId? IdAt(LogIndex index)
    {
        if (index < Previous.Index || index > Last.Index)
        {
            return null;
        }

        return index == Previous.Index ? Previous : Entries[(int)(index - Previous.Index) - 1].Id;
    }

    /// <summary>The entries after one index and through another, up to a weight. The first one is included whatever its weight.</summary>
    public EntryPage Slice(LogIndex after, LogIndex through, long maxBytes = long.MaxValue)
    {
        List<Entry> slice = [];
        var bytes = 0L;
        for (var i = (int)(after - Previous.Index); i < Entries.Count && Entries[i].Index <= through; i++)
        {
            bytes += Entries[i].Weight;
            if (bytes > maxBytes && slice.Count > 0)
            {
                break;
            }

            slice.Add(Entries[i]);
        }

        return new(IdAt(after)!.Value, slice);
    }
}

/// <summary>A leader's request for compacted entries that a member lacks. The response is <see cref="Input.PageRead"/>.</summary>
/// <param name="Peer">The member.</param>
/// <param name="After">The entry before the wanted ones.</param>
/// <param name="MaxLagBytes">If the compacted entries from there on weigh more, the leader prefers to send a snapshot.</param>
internal sealed record PageRequest(NodeId Peer, LogIndex After, long MaxLagBytes);
