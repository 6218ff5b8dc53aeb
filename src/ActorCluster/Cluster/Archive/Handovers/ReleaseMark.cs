using ActorCluster.ObjectStores;
using ActorCluster.Settings;

namespace ActorCluster.Archive.Handovers;

/// <summary>
/// A file that says that the node may have told a successor that the archive has all its writes. A node that starts with it takes no write
/// until it has taken that back. The file holds the cluster's ID.
/// </summary>
internal sealed class ReleaseMark(string nodeFolder)
{
    private static readonly TimeSpan RevokeTimeout = TimeSpan.FromSeconds(5);

    private readonly string _path = Path.Combine(nodeFolder, "released");

    public bool Exists => DiskPath.Exists(_path);

    public void Save(string cluster)
    {
        var draft = _path + ".part";
        using (var file = OwnerOnly.OpenFile(draft, FileMode.Create))
        {
            file.Write(System.Text.Encoding.ASCII.GetBytes(cluster));
            file.FlushToDisk();
        }

        DiskNames.Move(draft, _path, overwrite: true);
        DiskFlush.FlushFolder(nodeFolder);
    }

    public void Delete() => DiskNames.Delete(_path);

    /// <summary>Takes back an orderly stop before the node starts, so that its first writes are not refused.</summary>
    /// <param name="archive">The node's archive.</param>
    /// <param name="warn">Gets a failure of the store. The running node then keeps trying.</param>
    public async Task RevokeAsync(ArchiveSettings archive, Action<string> warn)
    {
        using var timeout = new CancellationTokenSource(RevokeTimeout);
        using var store = ObjectStore.Open(archive.Location, archive.KeyFile, mustExist: true);
        var log = new HandoverLog(store, File.ReadAllText(_path), archive.HandoverTimeout, TimeProvider.System);
        try
        {
            await log.ReadAsync(timeout.Token);
            if (HandoverRule.OfPredecessor(log.View, default) is HandoverStage.Serving)
            {
                await log.AppendAsync(HandoverStage.Serving, successor: "", timeout.Token);
                if (log.View.Stage == HandoverStage.Serving)
                {
                    Delete();
                }
            }
        }
        catch (Exception cause) when (cause is ObjectStoreException or OperationCanceledException)
        {
            warn($"A successor may have replaced this node, so it takes no writes until it can use {archive}. {cause.Message}");
        }
    }
}
