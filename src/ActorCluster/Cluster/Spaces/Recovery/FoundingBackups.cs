using ActorCluster.Backups;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Settings;
using ActorCluster.Snapshots;

namespace ActorCluster.Spaces.Recovery;

/// <summary>Provides the backup from which a restored space is founded: its seed, or its part of the cluster's restored backup.</summary>
internal sealed class FoundingBackups(string clusterBackupPath, SeedFiles seeds)
{
    private readonly Lock _gate = new();
    private BackupIndex? _index;

    /// <summary>Gives a replica its backup while its space is restored, and removes that file afterwards.</summary>
    /// <exception cref="IOException">This node has no backup of the space.</exception>
    public async Task PrepareAsync(Space space, string path)
    {
        if (space.Layout.Stage != SpaceStage.Restoring)
        {
            DiskNames.Delete(path);
        }
        else if (!File.Exists(path))
        {
            await (space.Seed is { } seed ? seeds.FetchAsync(seed, path) : ExtractAsync(space, path));
        }
    }

    private async Task ExtractAsync(Space space, string path)
    {
        var (backup, pieces, isRaised) = Index();
        if (!pieces.Contains(space.Id))
        {
            throw new IOException("the restored backup lacks this space. Run 'space restore --replace' with another one, or delete it");
        }

        var (plain, raised) = (path + ".extracting", path + ".raising");
        await using (var file = OwnerOnly.OpenFile(plain, FileMode.Create))
        {
            foreach (var bytes in pieces[space.Id].SelectMany(piece => backup.Read(piece.From, piece.To)))
            {
                await file.WriteAsync(bytes);
            }

            file.FlushToDisk();
        }

        var extracted = new BackupFile(plain);
        var snapshots = new DiskFolder(DataDirectory.SnapshotsFolder(Path.GetDirectoryName(path)!));
        RestoreFolder.LinkEvents(clusterBackupPath, extracted, snapshots);
        if (isRaised)
        {
            await using var file = OwnerOnly.OpenFile(raised, FileMode.Create);
            var blocks = RestoredState.Of(extracted.Blocks(), pausesCluster: false);
            await BackupWriter.WriteAsync(blocks, bytes => file.WriteAsync(bytes).AsTask());
            file.FlushToDisk();
        }

        DiskNames.Move(isRaised ? raised : plain, path);
        DiskNames.Delete(plain);
    }

    /// <summary>Checks the node's backup and finds the pieces in it, once for all spaces.</summary>
    private BackupIndex Index()
    {
        lock (_gate)
        {
            if (_index is null)
            {
                var backup = new BackupFile(clusterBackupPath);
                var end = backup.StateBytes;
                var records = backup.SideBlocks().Select(block => (Record: SideRecord.Decode(block), End: end += block.Length))
                    .ToLookup(each => each.Record.Kind, each => (each.Record.Version, From: each.End - each.Record.Data.Length, each.End));
                var missing = records[SideKind.MissingSpace].Select(each => each.Version).ToHashSet();
                var pieces = records[SideKind.Space].Where(each => !missing.Contains(each.Version))
                    .ToLookup(each => each.Version, each => (each.From, each.End));
                _index = new(backup, pieces, records.Contains(SideKind.SpaceBump));
            }

            return _index;
        }
    }

    private sealed record BackupIndex(BackupFile File, ILookup<long, (long From, long To)> Pieces, bool IsRaised);
}
