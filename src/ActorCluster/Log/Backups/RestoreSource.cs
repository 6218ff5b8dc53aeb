using ActorCluster.Backups.Etcd;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Machine;
using ActorCluster.ObjectStores;
using ActorCluster.Store;

namespace ActorCluster.Backups;

/// <summary>A checked file from which a cluster can be founded: a backup or an etcd snapshot.</summary>
/// <param name="Revision">The revision of the keys.</param>
/// <param name="LastWrite">The time of the last command; null if the file records none.</param>
/// <param name="Bytes">The size of the file.</param>
/// <param name="Checksum">The SHA-256 of its content, in hexadecimal.</param>
/// <param name="Blocks">The serialized state and any side records, which are produced as they are enumerated.</param>
internal sealed record RestoreSource(
    long Revision, DateTimeOffset? LastWrite, long Bytes, string Checksum, IEnumerable<ReadOnlyMemory<byte>> Blocks)
{
    public bool IsFromEtcd { get; init; }

    public BackupSpaces Spaces { get; private init; } = BackupSpaces.In([]);

    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <summary>Reads and checks a whole file.</summary>
    /// <exception cref="FormatException">It is truncated, damaged, or of another kind.</exception>
    public static RestoreSource Open(string path, bool mayLackChecksum, StoreFolder? scratch = null, Action<long, long>? progress = null)
    {
        using var file = BackupFile.Open(path);
        if (BackupManifest.Recognizes(file))
        {
            return OpenManifest(path);
        }

        if (!EtcdSnapshot.Recognizes(file))
        {
            return Of(new BackupFile(path, progress).RequireEvents());
        }

        try
        {
            var store = scratch is { IsReadOnly: false } ? scratch.Open() : null;
            var (state, checksum, warnings) = EtcdSnapshot.Read(file, mayLackChecksum, store);
            return new(state.Revision.Value, null, file.Length, checksum, BackupWriter.BlocksOf(state))
            {
                IsFromEtcd = true,
                Warnings = warnings,
            };
        }
        catch (FormatException cause)
        {
            throw new FormatException($"{path} is not a usable etcd snapshot: {cause.Message}", cause);
        }
    }

    public static RestoreSource Of(BackupFile backup) =>
        new(backup.Revision, backup.LastWrite, backup.OriginalBytes, backup.OriginalChecksum, backup.Blocks())
        {
            Spaces = BackupSpaces.In(backup.SideBlocks()),
        };

    /// <summary>The log format of the state; 0 before the members' first agreement.</summary>
    /// <exception cref="FormatException">This release does not know it.</exception>
    public int ReadFormat() => FormatCursor.Find(Blocks.TakeWhile(block => !SideRecord.IsOne(block)));

    private static RestoreSource OpenManifest(string path)
    {
        var manifest = BackupManifest.Read(path) ?? throw new FormatException($"{path} is damaged: its checksum is wrong");
        var blocks = manifest.BlocksIn(Path.GetDirectoryName(path)!);
        var bytes = 0L;
        using var end = new BackupEnd();
        try
        {
            var head = new StateBeginning(blocks.First());
            var spaces = BackupSpaces.In(blocks.Select(Count));
            var (padding, checksum) = end.Complete();
            DateTimeOffset? lastWrite = head.NowUnixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(head.NowUnixMs);
            return new(head.Revision.Value, lastWrite, bytes + padding.Length + checksum.Length, Convert.ToHexStringLower(checksum), blocks)
            {
                Spaces = spaces,
                Warnings = [.. BackupFolder.WarningsFor(path)],
            };
        }
        catch (ObjectStoreException cause) when (cause.Fault == ObjectStoreFault.Altered)
        {
            throw new FormatException($"{cause.Message}; a manifest needs the folder 'chunks' beside it", cause);
        }

        ReadOnlyMemory<byte> Count(ReadOnlyMemory<byte> block)
        {
            bytes += block.Length;
            return end.Add(block);
        }
    }
}
