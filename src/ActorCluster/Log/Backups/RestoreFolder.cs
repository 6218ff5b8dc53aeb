using ActorCluster.Snapshots;

namespace ActorCluster.Backups;

/// <summary>
/// A data directory from which a cluster can be founded. It has the backup without its events, and a folder with those as finished event
/// files. A node links these files into its own folder, so the events need their room only once.
/// </summary>
internal static class RestoreFolder
{
    /// <summary>A file with this suffix holds the path under which a member has linked an event file.</summary>
    private const string ClaimSuffix = ".claim";

    public static string EventsBeside(string backupPath) => backupPath + EventFile.Suffix;

    /// <summary>Fills a data directory. After a failure it has none of the files.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="blocks">The state's blocks, and then the side records.</param>
    /// <param name="progress">Is told how many bytes are done, at each block.</param>
    /// <param name="cancellation">Ends the work.</param>
    public static async Task<BackupFile> WriteAsync(
        string directory, IEnumerable<ReadOnlyMemory<byte>> blocks, Action<long>? progress = null, CancellationToken cancellation = default)
    {
        var path = Path.Combine(OwnerOnly.CreateFolder(directory).FullName, BackupFile.RestoreName);
        var doneBytes = 0L;
        var file = OwnerOnly.OpenFile(path + BackupFile.PartSuffix, FileMode.Create);
        try
        {
            await using (file)
            {
                var unpacked = BackupUnpacker.Unpack(blocks.Select(Count), new DiskFolder(EventsBeside(path)));
                await BackupWriter.WriteAsync(unpacked, bytes => file.WriteAsync(bytes, cancellation).AsTask());
                file.FlushToDisk();
            }

            DiskNames.Move(path + BackupFile.PartSuffix, path, overwrite: true);
            DiskFlush.FlushFolder(directory);
            return new BackupFile(path);
        }
        catch
        {
            Delete(path);
            throw;
        }

        ReadOnlyMemory<byte> Count(ReadOnlyMemory<byte> block)
        {
            doneBytes += block.Length;
            progress?.Invoke(doneBytes);
            return block;
        }
    }

    /// <summary>Gives a replica those event files of its backup that it lacks.</summary>
    /// <param name="backupPath">The cluster's backup in the data directory.</param>
    /// <param name="backup">That backup, or a space's part of it.</param>
    /// <param name="snapshots">The replica's folder.</param>
    /// <exception cref="IOException">A file is missing or damaged, or the disk is full.</exception>
    public static void LinkEvents(string backupPath, BackupFile backup, ISnapshotFolder snapshots)
    {
        foreach (var file in backup.EventFilesIn(snapshots).ExceptBy(snapshots.Names(), file => file.Name))
        {
            var source = Path.Combine(EventsBeside(backupPath), file.Name);
            var target = Path.Combine(OwnerOnly.CreateFolder(snapshots.Path).FullName, file.Name);
            using var content = new DiskFolder(EventsBeside(backupPath)).Open(file.Name);
            if (!file.Matches(content))
            {
                throw new IOException($"{source} is damaged");
            }

            if (TryClaim(source, target))
            {
                HardLink.CreateOrCopy(source, target);
            }
            else
            {
                HardLink.Copy(source, target);
            }
        }
    }

    /// <summary>Deletes the files that their founded replica has dropped. Otherwise retention and erasure would free nothing.</summary>
    public static void DeleteDroppedEvents(string backupPath)
    {
        var events = new DiskFolder(EventsBeside(backupPath));
        foreach (var claim in events.Names().Where(name => name.EndsWith(ClaimSuffix, StringComparison.Ordinal)))
        {
            var linked = ReadClaim(Path.Combine(events.Path, claim));
            var isDropped = Path.GetDirectoryName(linked) is { } snapshots && !DiskPath.Exists(linked)
                && new SnapshotFiles(new DiskFolder(snapshots)).List().Count > 0;
            if (isDropped)
            {
                events.Delete(claim[..^ClaimSuffix.Length]);
                events.Delete(claim);
            }
        }
    }

    /// <summary>Deletes a restored backup, whole or not, and its events.</summary>
    public static void Delete(string backupPath)
    {
        DiskNames.Delete(backupPath);
        if (Directory.Exists(EventsBeside(backupPath)))
        {
            DiskNames.DeleteFolder(EventsBeside(backupPath));
        }

        DiskNames.Delete(backupPath + BackupFile.PartSuffix);
        DiskNames.Delete(backupPath + CreationPermit.UsedSuffix);
    }

    /// <summary>Members can share a data directory. Only one links a file, or a single bad sector would damage all their copies.</summary>
    private static bool TryClaim(string source, string target)
    {
        var claim = source + ClaimSuffix;
        try
        {
            using var writer = new StreamWriter(OwnerOnly.OpenFile(claim, FileMode.CreateNew, FileShare.ReadWrite));
            writer.Write(target);
            return true;
        }
        catch (IOException) when (File.Exists(claim))
        {
            return ReadClaim(claim) == target;
        }
    }

    private static string ReadClaim(string path)
    {
        using var reader = new StreamReader(File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        return reader.ReadToEnd();
    }
}
