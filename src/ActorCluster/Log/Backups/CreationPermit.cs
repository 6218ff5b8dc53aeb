using ActorCluster.IO;
using ActorCluster.Settings;

namespace ActorCluster.Backups;

/// <summary>
/// An operator's permission to create one cluster in a data directory: the file of <c>actorcluster init</c>, or a restored backup. It ends
/// when a node serves there, so nodes that lose their folders later create no cluster.
/// </summary>
internal sealed class CreationPermit(string dataDirectory)
{
    public const string InitName = "new-cluster";
    public const string UsedSuffix = ".used";

    private string InitPath => Path.Combine(dataDirectory, InitName);

    private string BackupPath => Path.Combine(dataDirectory, BackupFile.RestoreName);

    /// <summary>Whether the directory has the backup of a cluster that has run since.</summary>
    public bool HasUsedBackup => DiskPath.Exists(BackupPath) && DiskPath.Exists(BackupPath + UsedSuffix);

    /// <summary>A backup decides alone, because a cluster that is created beside one begins with its content.</summary>
    public bool IsGranted => DiskPath.Exists(BackupPath) ? !HasUsedBackup : DiskPath.Exists(InitPath);

    public static CreationPermit Of(NodeSettings settings) => new(Path.GetDirectoryName(settings.DataDirectory)!);

    public void Grant()
    {
        OwnerOnly.CreateFolder(dataDirectory);
        Create(InitPath);
    }

    public void End()
    {
        if (DiskPath.Exists(InitPath))
        {
            DiskNames.Delete(InitPath);
            DiskFlush.FlushFolder(dataDirectory);
        }

        if (IsGranted)
        {
            Create(BackupPath + UsedSuffix);
        }
    }

    private void Create(string path)
    {
        OwnerOnly.OpenFile(path, FileMode.Create, FileShare.ReadWrite | FileShare.Delete).Dispose();
        DiskFlush.FlushFolder(dataDirectory);
    }
}
