using System.CommandLine;
using ActorCluster.Backups;
using ActorCluster.Client.Administration;
using ActorCluster.Replication.Persistence;
using ActorCluster.Server.Cli.Security;
using ActorCluster.Server.Terminal;
using ActorCluster.Store;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster snapshot save|salvage|status|restore</c>.</summary>
internal static class SnapshotCommand
{
    private static readonly Argument<FileInfo> Backup = new("file") { Description = "The backup" };
    private static readonly Argument<FileInfo> Source =
        new("file") { Description = "A backup, its manifest, or a snapshot of etcd 3.4 to 3.7" };
    private static readonly Option<bool> SkipHashCheck = new("--skip-hash-check")
    {
        Description = "Accept a copy of etcd's member/snap/db, which has no checksum. A wrong checksum is still refused",
    };

    public static Command Create() =>
        new("snapshot", "Makes backups, and new clusters from them") { Save(), Salvage(), Status(), ClusterSecurity.AddTo(Restore()) };

    public static void RequireEmpty(DirectoryInfo folder)
    {
        if (folder.Exists && folder.EnumerateFileSystemInfos().Any(entry => entry.Name != "lost+found"))
        {
            throw new FormatException($"{folder} is not empty: a backup founds a new cluster, so give an empty or a new folder");
        }
    }

    private static Command Save()
    {
        var local = new Option<bool>("--local") { Description = "Save the node's own data, even without a majority" };
        var command = new Command("save", "Writes the data of all spaces into a file, or only of the one in --space") { Backup, local };
        return command.Printing(async (client, parsed, _) =>
        {
            var path = PathToWrite(parsed.GetValue(Backup)!);
            var backup = await Interruption.AllowCleanupAsync(stop => WriteAsync(path, async file =>
            {
                if (await DownloadAsync(new(client.WithRetries()), file, parsed.GetValue(local), stop) is { Warning: { } warning })
                {
                    await Stdio.Error.WriteLineAsync($"warning: {warning}");
                }
            }));
            return PrintoutOf(backup) with { Errors = [.. backup.Spaces.Missing.Select(space => $"{space}")] };
        });
    }

    private static async Task<SavedBackup> DownloadAsync(BackupsClient backups, Stream file, bool allowStale, CancellationToken stop)
    {
        try
        {
            return await backups.SaveAsync(file, allowStale, stop);
        }
        catch (PartialBackupException partial)
        {
            return partial.Backup; // The file itself names the missing spaces, with the reasons.
        }
    }

    /// <summary>A backup must not replace the file that may hold the last copy of a space that it lacks.</summary>
    private static void KeepIfLastCopy(string path, BackupSpaces replacing)
    {
        if (replacing.Missing.Count > 0 && File.Exists(path) && MayHoldMissingSpace())
        {
            var kept = $"{path}.{File.GetLastWriteTimeUtc(path):yyyyMMdd'T'HHmmssfff'Z'}";
            DiskNames.Move(path, kept);
            Stdio.Error.WriteLine($"warning: the earlier backup may have a space that this one lacks, and is kept as {kept}");
        }

        bool MayHoldMissingSpace()
        {
            try
            {
                return RestoreSource.Of(new BackupFile(path)).Spaces.Names.Intersect(replacing.Missing.Select(space => space.Name)).Any();
            }
            catch (FormatException)
            {
                return new FileInfo(path).Length > 0;
            }
        }
    }

    private static Command Salvage()
    {
        var from = new Option<DirectoryInfo[]>("--from")
        {
            Description = "A stopped node's own folder, such as data/n1, or one that 'status' names. "
                + "Repeat it for the spaces that this node does not hold",
            Required = true,
        };
        var output = CommandRun.OutputOption();
        var force = new Option<bool>("--force") { Description = "Take an older state if the journal is short, damaged or missing" };
        var command = new Command("salvage", "Makes a backup from a node's or a replica's folder, if the majority or its writes are lost")
        {
            Backup, from, force, output,
        };
        return command.Running(async (parsed, _) =>
        {
            var path = PathToWrite(parsed.GetValue(Backup)!);
            if (File.Exists(path))
            {
                throw new FormatException($"{path} exists, and may hold more than this member has: give a new name");
            }

            using var stores = ScratchIn(Path.GetDirectoryName(path)!);
            string[] folders = [.. parsed.GetValue(from)!.Select(folder => Path.TrimEndingDirectorySeparator(folder.FullName))];
            Action<string> onLoss = loss => Stdio.Error.WriteLine(
                parsed.GetValue(force) ? $"warning: {loss}" : throw new FormatException($"{loss}. --force takes what is left"));
            var (state, spaces) = new SalvagedSpaces(folders, stores, onLoss).Read();
            var backup = await Interruption.AllowCleanupAsync(
                stop => WriteAsync(path, file => BackupWriter.WriteAsync(state, bytes => file.WriteAsync(bytes, stop).AsTask(), spaces)));
            await Stdio.Error.WriteLineAsync(
                $"warning: the backup ends in term {state.Applied.Term} with entry {state.Applied.Index}. "
                + "Later writes are missing, as are registers, shared data and rows whose source is gone");
            foreach (var unused in folders.SelectMany(PutAsideData.Of).Except(folders))
            {
                await Stdio.Error.WriteLineAsync($"warning: the backup lacks the data that was put aside in {unused}");
            }

            return PrintoutOf(backup).PrintAs(parsed.GetValue(output));
        });
    }

    private static Command Status()
    {
        var output = CommandRun.OutputOption();
        var command = new Command("status", "Checks a backup and says what it holds") { Source, SkipHashCheck, output };
        return command.Running((parsed, _) =>
        {
            using var scratch = ScratchIn(Path.GetTempPath());
            return Task.FromResult(PrintoutOf(OpenSource(parsed, scratch)).PrintAs(parsed.GetValue(output)));
        });
    }

    private static Command Restore()
    {
        var data = new Option<DirectoryInfo>("--data") { Description = "The data directory of the new cluster", Required = true };
        var command = new Command("restore", "Prepares an empty data directory: a new cluster there starts from the backup")
        {
            Source, data, PauseCommands.AtOnce, SkipHashCheck,
        };
        return command.Running((parsed, _) => RestoreAsync(parsed, parsed.GetValue(data)!));
    }

    private static async Task<int> RestoreAsync(ParseResult parsed, DirectoryInfo folder)
    {
        RequireEmpty(folder);
        using var scratch = ScratchIn(Path.GetTempPath());
        var source = OpenSource(parsed, scratch);
        var isPaused = !parsed.GetValue(PauseCommands.AtOnce);
        var blocks = RestoredCluster.Of(source.Blocks, isPaused);
        OwnerOnly.CreateFolder(folder.FullName);
        if (!source.IsFromEtcd && DiskSpace.Of(folder.FullName) is { } disk)
        {
            RestoreSize.Of(blocks).RequireRoom($"{folder}", disk.FreeBytes);
        }

        var progress = new ProgressLines("restored");
        var restored = RestoreSource.Of(await Interruption.AllowCleanupAsync(
            stop => RestoreFolder.WriteAsync(folder.FullName, blocks, done => progress.Show(done, source.Bytes), stop)));
        PrintoutOf(restored with { IsFromEtcd = source.IsFromEtcd }).Print();
        Stdio.Out.WriteLine((source.IsFromEtcd ? "The etcd snapshot is converted. " : "")
            + "On several machines, run the same command with the same file on each.");
        Stdio.Out.WriteLine($"Now start the new cluster's nodes with --data {ShellWord.Of(folder.ToString())}");
        Array.ForEach(PauseCommands.NoteOnCluster(isPaused), Stdio.Out.WriteLine);
        return ExitCodes.Ok;
    }

    private static StoreFolder? ScratchIn(string folder) =>
        StoreFolder.TemporaryIn(folder, text => Stdio.Error.WriteLine($"warning: {text}"));

    private static RestoreSource OpenSource(ParseResult parsed, StoreFolder? scratch)
    {
        var progress = new ProgressLines("checked");
        var source = RestoreSource.Open(parsed.GetValue(Source)!.FullName, parsed.GetValue(SkipHashCheck), scratch, progress.Show);
        foreach (var warning in source.Warnings.Concat(source.Spaces.Missing.Select(space => $"{space}")))
        {
            Stdio.Error.WriteLine($"warning: {PlainText.OneLine(warning)}");
        }

        return source;
    }

    /// <summary>A backup is renamed into its place, which would replace a pipe or a device instead of writing to it.</summary>
    private static string PathToWrite(FileInfo target)
    {
        return target.ToString() == "-" || target.DirectoryName is "/dev" or "/dev/fd" || Directory.Exists(target.FullName) || IsPipe()
            ? throw new FormatException($"'{target}': a backup needs an ordinary file, not a folder, a pipe or a device")
            : (target.LinkTarget is null ? target : target.ResolveLinkTarget(returnFinalTarget: true)!).FullName;

        bool IsPipe()
        {
            // Opening a pipe for reading alone would wait for a writer.
            using var empty = target is { Exists: true, Length: 0 } ? target.Open(FileMode.Open, FileAccess.ReadWrite) : null;
            return empty is { CanSeek: false };
        }
    }

    /// <summary>
    /// The file gets its name only when it is whole, checked and on disk: an earlier backup of that name is safe until then.
    /// </summary>
    private static async Task<RestoreSource> WriteAsync(string path, Func<Stream, Task> write)
    {
        var part = path + BackupFile.PartSuffix;
        var file = OwnerOnly.OpenFile(part, FileMode.Create);
        try
        {
            await using (file)
            {
                await write(file);
                file.FlushToDisk();
            }

            var backup = RestoreSource.Of(new BackupFile(part));
            KeepIfLastCopy(path, backup.Spaces);
            DiskNames.Move(part, path, overwrite: true);
            FlushName(path);
            return backup;
        }
        finally
        {
            DiskNames.Delete(part);
        }
    }

    private static Printout PrintoutOf(RestoreSource backup) => new(
        new { backup.Revision, backup.LastWrite, backup.Bytes, backup.Checksum, Spaces = backup.Spaces.Names, backup.Spaces.Missing },
        $"revision    {backup.Revision}",
        $"last write  {backup.LastWrite?.ToString("u") ?? (backup.IsFromEtcd ? "unknown" : "none")}",
        $"bytes       {backup.Bytes}",
        $"checksum    {backup.Checksum}",
        $"spaces      {backup.Spaces}");

    /// <summary>A folder may allow writing only, and some file systems do not flush folders.</summary>
    private static void FlushName(string path)
    {
        try
        {
            DiskFlush.FlushFolder(Path.GetDirectoryName(path)!);
        }
        catch (IOException cause)
        {
            Stdio.Error.WriteLine($"warning: the backup is whole, but a power cut right now could lose it: {cause.Message}");
        }
    }
}
