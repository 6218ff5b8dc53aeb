namespace ActorCluster.Core.Raft.Log;

/// <summary>The journal's rows that have one page of entries. A row is one event, and is named by its sequence number.</summary>
/// <param name="FirstRow">The row with the first entry.</param>
/// <param name="LastRow">The row with the last entry. It may go on with entries that a later leader has replaced.</param>
/// <param name="Previous">The entry before the first one.</param>
/// <param name="Last">The last entry.</param>
/// <param name="Bytes">The weight of the entries.</param>
/// <param name="HeldSinceUnixMs">When the first entry was compacted; 0 until then.</param>
internal readonly record struct RowSpan(long FirstRow, long LastRow, EntryId Previous, EntryId Last, long Bytes, long HeldSinceUnixMs)
{
    public static RowSpan Read(ref CompactReader reader) => new(
        reader.Number(), reader.Number(), EntryCoding.ReadId(ref reader), EntryCoding.ReadId(ref reader), reader.Number(), reader.Number());

    public void Write(ref CompactWriter writer)
    {
        writer.Number(FirstRow);
        writer.Number(LastRow);
        EntryCoding.Write(ref writer, Previous);
        EntryCoding.Write(ref writer, Last);
        writer.Number(Bytes);
        writer.Number(HeldSinceUnixMs);
    }

    /// <summary>
    /// Replays the rows' events. For example, "5@1 6@1 after 4@1" and "6@2 7@2 after 5@1" give 5@1 6@2 if the span ends at 6@2. An
    /// unbroken chain that ends at a committed entry has only committed entries (§5.3), so a lost row cannot cause a wrong page.
    /// </summary>
    /// <returns>Null if the events do not lead from <see cref="Previous"/> to <see cref="Last"/>.</returns>
    public EntryPage? PageOf(IEnumerable<JournalEvent.EntriesAppended> events)
    {
        List<Entry> entries = [];
        var page = new EntryPage(Previous, entries);
        foreach (var (previous, appended) in events)
        {
            if (page.IdAt(previous.Index) != previous)
            {
                return null;
            }

            var kept = (int)(previous.Index - Previous.Index);
            entries.RemoveRange(kept, entries.Count - kept);
            entries.AddRange(appended);
        }

        return page.IdAt(Last.Index) == Last ? page.Slice(Previous.Index, Last.Index) : null;
    }
}
