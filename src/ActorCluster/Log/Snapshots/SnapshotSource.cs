using ActorCluster.Core.Raft;
using ActorCluster.Snapshots.Rows;
using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>A snapshot's file and its event files as the stream that a member is sent. All stay readable until it is disposed.</summary>
internal sealed class SnapshotSource : IDisposable
{
    private readonly List<(Stream File, long Start, long End, EventFile? Events)> _files = [];
    private readonly Action<EventFile> _damaged;
    private readonly ISnapshotFolder _folder;
    private (RowSource Source, long Start)? _rows;

    /// <param name="folder">Where the files are.</param>
    /// <param name="id">The snapshot.</param>
    /// <param name="damaged">Hears of an event file that has the wrong length, or the wrong hash when its end is read.</param>
    public SnapshotSource(ISnapshotFolder folder, SnapshotId id, Action<EventFile> damaged)
    {
        _damaged = damaged;
        _folder = folder;
        try
        {
            Add(new SnapshotFiles(folder).Open(id), null);
            foreach (var file in EventManifest.Read(_files[0].File, folder) ?? [])
            {
                Add(folder.Open(file.Name), file);
                if (_files[^1].File.Length != file.Length)
                {
                    damaged(file);
                }
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The size of all files.</summary>
    public long Length { get; private set; }

    /// <summary>Reads all of the snapshot's own file.</summary>
    public bool HasRightChecksum() => SnapshotFiles.ChecksumOf(_files[0].File) is not null;

    /// <summary>Inserts the window of rows before the store's files, which come last.</summary>
    public void OfferRows(ILoggingAdapter log)
    {
        var tables = _files.Select(each => each.Events).OfType<EventFile>().Tables();
        var first = _files.Count - tables.Length;
        _rows = (new RowSource(_folder, tables, log), _files[first - 1].End);
        for (var i = first; i < _files.Count; i++)
        {
            var (file, start, end, table) = _files[i];
            _files[i] = (file, start + SnapshotInfo.RowOffsets, end + SnapshotInfo.RowOffsets, table);
        }
    }

    public byte[] Read(long offset, int length)
    {
        var bytes = new byte[length];
        _rows?.Source.Read(offset - _rows.Value.Start, bytes);
        foreach (var (file, start, end, events) in _files)
        {
            var (from, to) = (Math.Max(start, offset), Math.Min(end, offset + length));
            if (from < to)
            {
                file.Position = from - start;
                file.ReadExactly(bytes, (int)(from - offset), (int)(to - from));
                if (to == end && events?.Matches(file) == false)
                {
                    _damaged(events);
                }
            }
        }

        return bytes;
    }

    public void Dispose()
    {
        _rows?.Source.Dispose();
        _files.ForEach(each => each.File.Dispose());
    }

    private void Add(Stream file, EventFile? events)
    {
        _files.Add((file, Length, Length + file.Length, events));
        Length += file.Length;
    }
}
