namespace ActorCluster.Core.Kv;

/// <summary>
/// The order of the changes within each revision that did not write its keys in ascending order. A snapshot lists versions by key, and
/// a watch must see a transaction in the same order at every node.
/// <code>
/// record := revision count place…    for each change, by key: its place within the revision
/// </code>
/// </summary>
internal sealed class ChangeOrder
{
    private readonly RecordWriter _records = new();

    public ChangeOrder(ReadOnlyMemory<byte> records) => _records.Raw(records.Span);

    /// <summary>The records so far. These bytes never change.</summary>
    public ReadOnlyMemory<byte> Records => _records.Written;

    /// <summary>Takes the changes of the next revision.</summary>
    public void Note(ReadOnlySpan<KeyChange> changes)
    {
        for (var i = 1; i < changes.Length; i++)
        {
            if (KeyBytes.Order.Compare(changes[i - 1].Current.Key, changes[i].Current.Key) > 0)
            {
                Write(changes.ToArray());
                return;
            }
        }
    }

    /// <summary>Forgets the records before a revision.</summary>
    public void Compact(Revision oldest)
    {
        foreach (var (revision, places) in Read(_records.Take()).Where(record => record.Revision >= oldest))
        {
            Write(revision, places);
        }
    }

    /// <summary>Brings changes that are sorted by revision and key into the order in which they were written.</summary>
    public void Restore(Span<KeyChange> changes)
    {
        foreach (var (revision, places) in Read(Records))
        {
            var ofRevision = changes[ChangeView.PlaceOf(changes, revision)..ChangeView.PlaceOf(changes, revision.Next)];

            // Nested transactions can put and delete one key. Earlier releases kept only the deletion when they compacted there.
            if (ofRevision.Length == places.Length)
            {
                places.AsSpan().Sort(ofRevision);
            }
        }
    }

    private static IEnumerable<(Revision Revision, long[] Places)> Read(ReadOnlyMemory<byte> records)
    {
        for (var reader = new CompactReader(records); !reader.IsAtEnd;)
        {
            var (revision, places) = (new Revision(reader.Number()), new long[reader.Count()]);
            for (var i = 0; i < places.Length; i++)
            {
                places[i] = reader.Number();
            }

            yield return (revision, places);
        }
    }

    private void Write(KeyChange[] changes) =>
        Write(changes[0].Revision, [.. Enumerable.Range(0, changes.Length).OrderBy(place => changes[place].Current.Key, KeyBytes.Order)]);

    private void Write(Revision revision, long[] places)
    {
        _records.Number(revision.Value);
        _records.Number(places.Length);
        Array.ForEach(places, _records.Number);
    }
}
