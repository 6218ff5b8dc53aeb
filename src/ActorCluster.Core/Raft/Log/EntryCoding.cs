namespace ActorCluster.Core.Raft;

/// <summary>Encodes entries for both the network and the disk. Values that follow from the previous entry are omitted.</summary>
internal static class EntryCoding
{
    /// <summary>Writes an entry's term and index.</summary>
    public static void Write(ref CompactWriter writer, EntryId id)
    {
        writer.Number(id.Term.Value);
        writer.Number(id.Index.Value);
    }

    /// <summary>Reads an entry's term and index.</summary>
    public static EntryId ReadId(ref CompactReader reader) => new(new Term(reader.Number()), new LogIndex(reader.Number()));

    /// <summary>
    /// Writes the previous entry's ID and the number of entries, then each entry's kind, its term as the difference from the preceding
    /// entry's term, and its payload.
    /// </summary>
    public static void Write(ref CompactWriter writer, EntryId previous, IReadOnlyList<Entry> entries)
    {
        Write(ref writer, previous);
        writer.Number(entries.Count);
        var term = previous.Term;
        for (var i = 0; i < entries.Count; i++)
        {
            Write(ref writer, entries[i], term);
            term = entries[i].Term;
        }
    }

    /// <summary>Writes one entry of a list, with its payload last.</summary>
    internal static void Write(ref CompactWriter writer, Entry entry, Term previous)
    {
        writer.Octet((byte)entry.Kind);
        writer.Number(entry.Term.Value - previous.Value);
        writer.Payload(entry.Payload);
    }

    /// <summary>
    /// Reads what <see cref="Write(ref CompactWriter, EntryId, IReadOnlyList{Entry})"/> wrote. The payloads refer to the reader's buffer
    /// and are not copied.
    /// </summary>
    public static (EntryId Previous, IReadOnlyList<Entry> Entries) Read(ref CompactReader reader)
    {
        var previous = ReadId(ref reader);
        var entries = new Entry[reader.Count()];
        var (term, index) = (previous.Term.Value, previous.Index);
        for (var i = 0; i < entries.Length; i++)
        {
            var kind = (EntryKind)reader.Octet();
            term += reader.Number();
            index = index.Next;
            entries[i] = new Entry(new EntryId(new Term(term), index), kind, reader.Bytes());
        }

        return (previous, entries);
    }

    /// <summary>Writes a snapshot's last entry, configuration, size in bytes and checksum.</summary>
    public static void Write(ref CompactWriter writer, SnapshotInfo snapshot)
    {
        Write(ref writer, snapshot.Last);
        writer.Bytes(snapshot.At.Encode().Span);
        writer.Number(snapshot.Size);
        writer.Number(snapshot.Checksum);
    }

    /// <summary>Reads a snapshot's last entry, configuration, size in bytes and checksum.</summary>
    public static SnapshotInfo ReadSnapshot(ref CompactReader reader)
    {
        var (last, at, size, checksum) =
            (ReadId(ref reader), Configuration.Decode(reader.Bytes().Span), reader.Number(), reader.Number());
        return new SnapshotInfo(new SnapshotId(last), at, size, (uint)checksum);
    }

    /// <summary>Writes a node's name, or an empty string for null.</summary>
    public static void Write(ref CompactWriter writer, NodeId? node) => writer.Text(node?.Name ?? "");

    /// <summary>Reads a node's name; null if the string is empty.</summary>
    public static NodeId? ReadNode(ref CompactReader reader) => reader.Text() is { Length: > 0 } name ? new NodeId(name) : null;
}
