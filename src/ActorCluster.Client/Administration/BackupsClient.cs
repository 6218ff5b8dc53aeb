using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;

namespace ActorCluster.Client.Administration;

/// <inheritdoc />
internal sealed class BackupsClient(ClusterCalls calls) : IBackupsClient
{
    /// <summary>The default space's backup has all spaces, whichever is the user's own default.</summary>
    private ClusterCalls Named => calls.InSpace(calls.Space ?? "default");

    public Task<SavedBackup> SaveAsync(Stream destination, bool allowStale = false, CancellationToken cancellationToken = default) =>
        new Attempts(Named, Repetition.Read)
            .RunAsync(node => CopyAsync(node, destination, allowStale, cancellationToken), cancellationToken);

    private static async Task<SavedBackup> CopyAsync(NodeCalls node, Stream destination, bool allowStale, CancellationToken cancellation)
    {
        using var pieces = await GrpcStream<BackupPiece>
            .OpenAsync(node, "/etcdserverpb.Maintenance/Snapshot", new NoFields(), BackupPiece.Parser, cancellation, !allowStale)
            .ConfigureAwait(false);
        var (length, warning) = (0L, "");
        while (await pieces.NextAsync(cancellation).ConfigureAwait(false) is { } piece)
        {
            if (piece is { Blob.IsEmpty: true, Warning.Length: > 0 })
            {
                await destination.FlushAsync(cancellation).ConfigureAwait(false);
                throw new PartialBackupException(new(length, warning.Length > 0 ? warning : null), piece.Warning.Split(','));
            }

            (length, warning) = (length + piece.Blob.Length, piece.Warning);
            await destination.WriteAsync(piece.Blob.Memory, cancellation).ConfigureAwait(false);
        }

        if (pieces.Failure is not { } failure)
        {
            await destination.FlushAsync(cancellation).ConfigureAwait(false);
            return new SavedBackup(length, warning.Length > 0 ? warning : null);
        }

        if (length > 0)
        {
            // The next attempt gets a later state, so it cannot continue this one.
            destination.SetLength(destination.CanSeek
                ? destination.Seek(-length, SeekOrigin.Current)
                : throw new CallFailedException(failure.Code, $"the backup broke off after {length} bytes: {failure.Message}"));
        }

        throw failure;
    }
}
