using System.CommandLine;
using ActorCluster.Archive.Restoring;
using ActorCluster.Archive.Standby;
using ActorCluster.Archive.Succession;
using ActorCluster.Backups;
using ActorCluster.Client.Administration;
using ActorCluster.Server.Cli.Administration;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Archive.ArchiveOptions;

namespace ActorCluster.Server.Cli.Archive;

/// <summary><c>actorcluster archive restore|restore-space|promote</c>.</summary>
internal static class ArchiveRestoreCommands
{
    private const string NoCopy = "none";
    private const string OldPrimary = "the old primary refuses writes within 30 s. If it cannot reach the archive, stop it yourself";

    private static readonly Option<DirectoryInfo> Data =
        new("--data") { Description = "The data directory of the new cluster", Required = true };
    private static readonly Option<string?> Time = TimeOption("--time", "The time to restore, like 2027-01-04T06:30:00Z. Default: the end");
    private static readonly Option<long?> Index = new("--index") { Description = "The last entry; for a cluster, of the default space" };
    private static readonly Option<bool> Resume = PauseCommands.AtOnce;
    private static readonly Option<bool> Partial =
        new("--partial") { Description = "Accept an earlier state or a missing space if the archive lacks that point" };

    private static readonly Option<string?> ErasuresOf = new("--erasures-of")
    {
        Description = $"The histories of earlier copies whose erasures count too, comma-separated, or '{NoCopy}'",
        HelpName = "IDS",
    };

    public static Command Cluster()
    {
        var production = new Option<bool>("--production")
        {
            Description = "End the present production, and let the new cluster take its place. Default: a drill",
        };
        var command = CommandOf(
            "restore", "Prepares an empty data directory with the cluster as it was", Data, Time, Index, Resume, Partial, ErasuresOf,
            Scratch, production, Confirmation.Yes);
        return command.Offline(async (parsed, stop) =>
        {
            var point = PointIn(parsed);
            using var store = parsed.OpenStore();
            var listed = await parsed.ReadCatalogAsync(store, stop);
            var catalog = listed.At(point);
            PrepareFolder(parsed, catalog);
            if (!parsed.GetValue(production))
            {
                await ProductionCommand.WarnOfRivalAsync(listed, stop);
                return await RestoreClusterAsync(parsed, catalog, point, takeOver: null, stop);
            }

            var source = catalog.Cluster().Id;
            await ProductionCommand.RequireCurrentAsync(listed, listed.Cluster().Id, stop);
            ProductionCommand.ConfirmEnd(parsed, listed.Production.IsKnown ? [listed.Production.Cluster, source] : [source]);
            if (point is { Index: null, UnixMs: null })
            {
                // The seal fixes the end. An earlier point is restored first, so that a wrong one leaves production running.
                await ProductionSwitch.ToRestoreAsync(catalog, isPromotion: false, stop);
                catalog = await ArchiveCatalog.ReadAsync(store, source, stop);
            }

            var printout = await RestoreClusterAsync(
                parsed, catalog, point, () => ProductionSwitch.ToRestoreAsync(catalog, isPromotion: false, stop), stop);
            Warn(OldPrimary);
            return printout;
        });
    }

    public static Command Promote()
    {
        var folder = new Option<DirectoryInfo?>("--folder") { Description = "The standby's folder. Without it, all data is downloaded" };
        var command = CommandOf(
            "promote", "Ends the primary's history, and prepares a data directory with its last state", Data, folder, Resume, Partial,
            ErasuresOf, Scratch, Confirmation.Yes);
        return command.Offline(async (parsed, stop) =>
        {
            using var local = parsed.GetValue(folder) is { } given ? parsed.OpenStore(given) : null;
            using var archive = parsed.OpenStore();
            var store = local is null ? archive : new MirroredStore(archive, local);
            var listed = await parsed.ReadCatalogAsync(store, stop);
            var id = local is null ? listed.Cluster().Id : await StandbyFolder.FindClusterAsync(local, listed.Production, stop)
                ?? throw new FormatException($"{local.Location} is not the folder of a standby");
            await ProductionCommand.RequireCurrentAsync(listed, id, stop);
            var cluster = listed.All.Find(history => history.Id == id && (listed.Chosen?.Cluster ?? id) == id)
                ?? throw new FormatException($"{local?.Location} follows another cluster, {id}");
            var catalog = listed with { Chosen = listed.Chosen ?? cluster };
            PrepareFolder(parsed, catalog);
            ProductionCommand.ConfirmEnd(parsed, id);

            // The promotion of a drill is a drill.
            Func<Task<Takeover>>? takeOver = null;
            if (listed.Production.IsKnown ? listed.Production.Cluster == id : listed.HasOnly(id))
            {
                var takeover = await ProductionSwitch.ToRestoreAsync(catalog, isPromotion: true, stop);
                takeOver = () => Task.FromResult(takeover);
            }
            else
            {
                await Promotion.SealClusterAsync(store, cluster, stop);
            }

            var point = new RestorePoint { AllowsEarlier = parsed.GetValue(Partial) };
            Warn(OldPrimary);
            return await RestoreClusterAsync(parsed, await ArchiveCatalog.ReadAsync(store, id, stop), point, takeOver, stop);
        });
    }

    public static Command Space()
    {
        var name = new Argument<string>("name") { Description = "The space to create or replace" };
        var from = EventOptions.Text("--from-space", "The space's name in the archive, if that is another one");
        var command = CommandOf(
            "restore-space", "Restores one space as it was into the running cluster",
            [from, Time, Index, Resume, Partial, ErasuresOf, Scratch, .. SpaceRecoveryCommands.TargetOptions]);
        command.Arguments.Add(name);
        return command.Printing((client, parsed, _) => Interruption.AllowCleanupAsync(async stop =>
        {
            var target = parsed.GetValue(name)!;
            var point = PointIn(parsed);
            using var store = parsed.OpenStore();
            var listed = await parsed.ReadCatalogAsync(store, stop);
            await ProductionCommand.RequireNoRivalAsync(listed, listed.Cluster().Id, stop);
            var catalog = listed.At(point);
            var history = catalog.Space(parsed.GetValue(from) ?? target, point);
            var options = SpaceRecoveryCommands.ConfirmedOptions(parsed, target, history.Space);
            return await parsed.WithScratchAsync(Path.GetTempPath(), async tools =>
            {
                var restore = new ArchiveRestore(catalog, tools, CopiesIn(parsed, catalog), stop);
                using var replayed = await restore.SpaceAsync(history, point);
                var source = new RestoreSource(replayed.State.Revision.Value, null, 0, "", BackupWriter.BlocksOf(replayed.State));
                var space = await SpaceRecoveryCommands.SendAsync(
                    source, Core.Spaces.Space.Default, body => new SpacesClient(client).RestoreAsync(target, body, options, stop));
                return new Printout(
                    new { space.Name, space.Nodes, space.IsPaused, From = restore.Restored[0] },
                    [LineOf(restore.Restored[0]), $"space {space.Name} is restored", .. PauseCommands.NoteOn(space)]);
            });
        }));
    }

    /// <summary>Checks the arguments too, because a promotion cannot be undone.</summary>
    private static void PrepareFolder(ParseResult parsed, ArchiveCatalog catalog)
    {
        CopiesIn(parsed, catalog);
        if (catalog.Cluster() is var cluster && catalog.Chosen is { IsDefault: false } chosen)
        {
            throw new FormatException($"{chosen.Id} is the history of space '{chosen.Space}': its cluster is --history {cluster.Id}");
        }

        SnapshotCommand.RequireEmpty(parsed.GetValue(Data)!);
        OwnerOnly.CreateFolder(parsed.GetValue(Data)!.FullName);
    }

    private static Task<Printout> RestoreClusterAsync(
        ParseResult parsed, ArchiveCatalog catalog, RestorePoint point, Func<Task<Takeover>>? takeOver, CancellationToken stop)
    {
        var folder = parsed.GetValue(Data)!;
        var isPaused = !parsed.GetValue(Resume);
        return parsed.WithScratchAsync(folder.FullName, async tools =>
        {
            // If this process is killed, a node must not take the folder for that of a new, empty cluster.
            var path = Path.Combine(folder.FullName, BackupFile.RestoreName);
            OwnerOnly.OpenFile(path + BackupFile.PartSuffix, FileMode.Create).Dispose();
            try
            {
                var restore = new ArchiveRestore(catalog, tools, CopiesIn(parsed, catalog), stop);
                var progress = new ProgressLines("restored");
                var backup = RestoreSource.Of(await restore.ClusterAsync(point, isPaused, blocks =>
                    RestoreFolder.WriteAsync(folder.FullName, blocks, progress.Show, stop)));
                if (takeOver is not null)
                {
                    var takeover = await takeOver() with { Spaces = restore.NamedSpaces };
                    takeover.Save(path);
                }

                return new Printout(
                    new { Spaces = restore.Restored, backup.Revision, backup.Checksum, isPaused, IsProduction = takeOver is not null },
                    [
                        .. restore.Restored.Select(LineOf),
                        $"revision {backup.Revision}, checksum {backup.Checksum}",
                        "On several machines, run the same command on each, or copy the directory. The checksums must be equal.",
                        $"Now start the new cluster's nodes with --data {ShellWord.Of(folder.ToString())}",
                        .. PauseCommands.NoteOnCluster(isPaused),
                        takeOver is null
                            ? "It is a copy, and not the archive's production: see 'archive restore --production' and 'set-production'."
                            : "It becomes the archive's production when it has uploaded its first bases.",
                    ]);
            }
            finally
            {
                DiskNames.Delete(path + BackupFile.PartSuffix);
            }
        });
    }

    private static string LineOf(RestoredSpace space) => $"space {space.Space}: entry {space.Index}, last write {space.LastWrite}"
        + (space.ErasedEvents > 0 ? $", without {space.ErasedEvents} events that were erased later" : "");

    private static RestorePoint PointIn(ParseResult parsed)
    {
        var point = new RestorePoint(parsed.GetValue(Index), parsed.UnixMsOf(Time)) { AllowsEarlier = parsed.GetValue(Partial) };
        if (point is { Index: not null, UnixMs: not null })
        {
            throw new FormatException("give --time or --index, not both");
        }

        return point.UnixMs > TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() + Core.Machine.AgreedTime.ToleranceMs
            ? throw new FormatException($"--time {point} is in the future: leave it out to restore the archive's end")
            : point;
    }

    private static string[]? CopiesIn(ParseResult parsed, ArchiveCatalog catalog)
    {
        var ids = parsed.GetValue(ErasuresOf)?.Split(',');
        return ids?.Except([NoCopy, .. catalog.All.Select(history => history.Id)]).FirstOrDefault() is { } unknown
            ? throw new FormatException($"--erasures-of: the archive has no history '{unknown}'")
            : ids;
    }
}
