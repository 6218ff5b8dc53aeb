using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Transfer;
using ActorCluster.Core.Records;

namespace ActorCluster.Snapshots;

/// <summary>
/// Lists the batches in an event file of an unfinished transfer, in <c>HASH.events.INDEX.batches</c>. The next transfer finds them there,
/// also after a restart, from another leader, or for a later snapshot.
/// <code>
/// list := crc32c-of-the-rest(4 octets) file-hash file-length (topic first-offset chunk-records)…
/// </code>
/// </summary>
internal static class ReceivedBatches
{
    private const string Suffix = ".batches";

    /// <summary>The names of the event files that have a list.</summary>
    public static IEnumerable<string> FileNames(ISnapshotFolder folder) => Lists(folder).Select(list => list.File);

    public static void Write(ISnapshotFolder folder, EventFile file, IReadOnlyList<HeldBatch> batches)
    {
        var list = new RecordWriter();
        var records = new RecordWriter();
        list.Begin(1024, sizeof(uint));
        list.Bytes(file.Hash);
        list.Number(file.Length);
        foreach (var (topic, chunk, _) in batches)
        {
            records.Clear();
            ChunkRecords.WritePlace(records, chunk, 0, chunk.Place!.Value.Position);
            list.Text(topic);
            list.Number(chunk.First);
            list.Bytes(records.Written.Span);
        }

        var bytes = list.Take().Span;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Of(bytes[sizeof(uint)..]));
        using var part = new PartFile(folder, $"list{PartFile.Suffix}");
        part.Write(bytes);
        part.Publish($"{file.Name}.{batches[0].Index}{Suffix}");
    }

    /// <summary>Leaves out damaged lists: their batches are sent again.</summary>
    public static IEnumerable<HeldBatch> ReadAll(ISnapshotFolder folder) => Lists(folder).SelectMany(list => Read(folder, list));

    /// <summary>Deletes the lists of snapshots up to an entry.</summary>
    public static void ForgetThrough(ISnapshotFolder folder, long index) =>
        folder.DeleteAll(Lists(folder).Where(list => list.Index <= index).Select(list => list.Name));

    public static void KeepOnly(ISnapshotFolder folder, IEnumerable<EventFile> files)
    {
        var kept = files.Select(file => file.Name).ToHashSet();
        folder.DeleteAll(Lists(folder).Where(list => !kept.Contains(list.File)).Select(list => list.Name));
    }

    private static IEnumerable<ListName> Lists(ISnapshotFolder folder)
    {
        foreach (var name in folder.Names().Where(name => name.EndsWith(Suffix, StringComparison.Ordinal)))
        {
            if (name.Split('.') is [var hash, _, var number, _] && long.TryParse(number, CultureInfo.InvariantCulture, out var index))
            {
                yield return new(name, hash + EventFile.Suffix, index);
            }
        }
    }

    private static List<HeldBatch> Read(ISnapshotFolder folder, ListName list)
    {
        using var content = folder.Open(list.Name);
        var bytes = new byte[content.Length];
        var isRead = BadSectors.Read(content, 0, bytes) is ( > sizeof(uint), true);
        if (!isRead || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Crc32C.Of(bytes.AsSpan(sizeof(uint))))
        {
            return [];
        }

        var reader = new CompactReader(bytes.AsMemory(sizeof(uint)));
        var source = new ChunkSource([new EventFile(folder, reader.Bytes().ToArray(), reader.Number())]);
        List<HeldBatch> batches = [];
        while (!reader.IsAtEnd)
        {
            var topic = reader.Text();
            var first = reader.Number();
            var records = new CompactReader(reader.Bytes());
            var kind = (EventRecord)records.Octet();
            batches.Add(new(topic, ChunkRecords.Read(ref records, kind, topic, first, source), list.Index));
        }

        return batches;
    }

    private sealed record ListName(string Name, string File, long Index);
}
