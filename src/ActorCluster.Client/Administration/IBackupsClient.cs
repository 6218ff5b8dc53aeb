namespace ActorCluster.Client.Administration;

/// <summary>
/// Backups of the whole cluster, whatever the user's default space is. A client that names a space other than <c>default</c> saves only
/// that space. With authentication on, they need the role root.
/// </summary>
public interface IBackupsClient
{
    /// <summary>Writes a backup, from which <c>actorcluster snapshot restore</c> founds a new cluster.</summary>
    /// <param name="destination">It stays open. If it can seek, a transfer that breaks off begins again at another node.</param>
    /// <param name="allowStale">Take the state of the node that is asked, also if it has lost its majority.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">The backup is refused or incomplete: discard what was written.</exception>
    Task<SavedBackup> SaveAsync(Stream destination, bool allowStale = false, CancellationToken cancellationToken = default);
}

/// <summary>A backup that was written completely.</summary>
/// <param name="Length">Its size in bytes.</param>
/// <param name="Warning">Names data of the cluster that the backup lacks; null if it lacks none.</param>
public sealed record SavedBackup(long Length, string? Warning);
