using ActorCluster.Core.Raft;

namespace ActorCluster.Snapshots;

/// <summary>A snapshot's file and its event files as the stream that a member is sent. All stay readable until it is disposed.</summary>
internal sealed class SnapshotSource : IDisposable
{
    private readonly List<(Stream File, long Start, long End)> _files = [];

    public SnapshotSource(ISnapshotFolder folder, SnapshotId id)
    {
        try
        {
            Add(new SnapshotFiles(folder).Open(id));
            foreach (var file in EventManifest.Read(_files[0].File, folder) ?? [])
            {
                Add(folder.Open(file.Name));
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public long Length => _files.Count == 0 ? 0 : _files[^1].End;

    public byte[] Read(long offset, int length)
    {
        var bytes = new byte[length];
        foreach (var (file, start, end) in _files)
        {
            var (from, to) = (Math.Max(start, offset), Math.Min(end, offset + length));
            if (from < to)
            {
                file.Position = from - start;
                file.ReadExactly(bytes, (int)(from - offset), (int)(to - from));
            }
        }

        return bytes;
    }

    public void Dispose() => _files.ForEach(each => each.File.Dispose());

    private void Add(Stream file) => _files.Add((file, Length, Length + file.Length));
}
