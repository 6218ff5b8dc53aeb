using ActorCluster.Core.Raft;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>A file of the newest snapshot that is missing or wrong.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Listed">Its entry in the manifest; null for the snapshot's own file.</param>
internal sealed record BadFile(string Path, EventFile? Listed);

/// <summary>Checks the newest snapshot and every file that it refers to against their checksums.</summary>
/// <param name="folder">The snapshots' folder.</param>
/// <param name="pace">Is told each number of bytes read, and delays the scrub.</param>
internal sealed class Scrub(ISnapshotFolder folder, Func<int, Task> pace)
{
    private readonly SnapshotFiles _snapshots = new(folder);
    private readonly byte[] _buffer = new byte[256 << 10];

    /// <param name="expected">The node has written or loaded a snapshot up to this entry.</param>
    public async Task<List<BadFile>> RunAsync(LogIndex expected)
    {
        if (Manifest(expected) is not { } files)
        {
            return [new(Path.Combine(folder.Path, $"{expected}-*.snapshot"), null)];
        }

        List<BadFile> bad = [];
        foreach (var file in files)
        {
            // A newer snapshot may have made the file unnecessary.
            if (!await MatchesAsync(file) && Manifest(expected)?.Any(listed => listed.Name == file.Name) != false)
            {
                bad.Add(new(Path.Combine(folder.Path, file.Name), file));
            }
        }

        return bad;
    }

    private IReadOnlyList<EventFile>? Manifest(LogIndex expected)
    {
        if (_snapshots.List() is not [var newest, ..] || newest.Last.Index < expected)
        {
            return expected == LogIndex.Zero ? [] : null;
        }

        try
        {
            using var file = _snapshots.Open(newest);
            return SnapshotFiles.ChecksumOf(file) is null ? null : EventManifest.Read(file, folder);
        }
        catch (IOException cause) when (BadSectors.AreReportedBy(cause))
        {
            return null;
        }
    }

    private async Task<bool> MatchesAsync(EventFile file)
    {
        try
        {
            using var content = folder.Open(file.Name);
            using var hash = ContentHash.Like(file);
            for (int read; (read = content.Read(_buffer)) > 0; await pace(read))
            {
                hash.Append(_buffer.AsSpan(0, read));
            }

            return hash.Names(file);
        }
        catch (IOException cause) when (cause is FileNotFoundException or DirectoryNotFoundException || BadSectors.AreReportedBy(cause))
        {
            return false;
        }
    }
}
