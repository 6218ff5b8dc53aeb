using ActorCluster.Core.Events;

namespace ActorCluster.Snapshots;

/// <summary>Writes a member's event files, and deletes those that neither a snapshot nor the running state refers to.</summary>
internal sealed class EventFiles(ISnapshotFolder folder)
{
    private const long FullBytes = 64 << 20;

    private readonly Dictionary<string, EventFile> _inUse = [];

    public SegmentLinks Segments => field ??= new(folder, _inUse);

    /// <summary>
    /// The size at which the next file of a restore or a transfer ends. Files grow with the data, because an erasure rewrites whole files:
    /// one must fit in the free space of a small disk.
    /// </summary>
    public static long FullBytesAfter(int files) => Math.Min((4 << 20) + (files * (128L << 10)), FullBytes);

    /// <summary>Writes the chunks that have no place yet, and adds their places. If it throws, the others stay where they are.</summary>
    public void Write(IReadOnlyList<EventChunk> chunks, Dictionary<EventChunk, ChunkPlace> places)
    {
        chunks = [.. chunks.Where(chunk => !places.ContainsKey(chunk))];
        IOException? unreadable = null;
        for (var next = 0; next < chunks.Count;)
        {
            using var part = new EventFilePart(folder, "new", new(isQuick: true));
            List<(EventChunk Chunk, long Position, int Length)> written = [];
            for (; next < chunks.Count && part.Length < FullBytes; next++)
            {
                if (ContentOf(chunks[next], ref unreadable) is { } content)
                {
                    written.Add((chunks[next], part.Length, content.Length));
                    part.AppendChunk(content.Span);
                }
            }

            var file = part.Complete();
            _inUse[file.Name] = file;
            written.ForEach(each => places[each.Chunk] = new ChunkPlace(file, each.Position, each.Length));
        }

        if (unreadable is not null)
        {
            throw new IOException(unreadable.Message, unreadable);
        }
    }

    /// <summary>The running state refers to these files, and to those that are written from now on.</summary>
    public void UseOnly(IEnumerable<EventFile> files)
    {
        _inUse.Clear();
        foreach (var file in files)
        {
            _inUse[file.Name] = file;
        }
    }

    /// <param name="receiving">The files of a snapshot that is on its way here.</param>
    public void Prune(IEnumerable<EventFile> receiving)
    {
        var unused = Names(EventFile.Suffix).Concat(Names(EventFile.TableSuffix)).Except(_inUse.Keys).ToHashSet();
        unused.ExceptWith(receiving.Select(file => file.Name));
        unused.ExceptWith(ReceivedBatches.FileNames(folder));
        var snapshots = new SnapshotFiles(folder);
        foreach (var id in snapshots.List().TakeWhile(_ => unused.Count > 0))
        {
            using var snapshot = snapshots.Open(id);
            unused.ExceptWith((EventManifest.Read(snapshot, folder) ?? []).Select(file => file.Name));
        }

        folder.DeleteAll(unused);
    }

    private IEnumerable<string> Names(string suffix) => folder.Names().Where(name => name.EndsWith(suffix, StringComparison.Ordinal));

    /// <summary>A damaged old chunk must not keep all new ones in memory.</summary>
    private static ReadOnlyMemory<byte>? ContentOf(EventChunk chunk, ref IOException? failure)
    {
        try
        {
            return chunk.Content();
        }
        catch (IOException cause)
        {
            failure = cause;
            return null;
        }
    }
}
