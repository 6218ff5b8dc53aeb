using ActorCluster.Peers;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels.Controls;

/// <summary>Asks a <see cref="TableDonor"/> for a piece of its file.</summary>
/// <param name="Cluster">The asking node's cluster.</param>
/// <param name="Transfer">The same for all pieces of one copy.</param>
/// <param name="Offset">Where the piece begins. A request may be repeated.</param>
internal sealed record PieceRequest(ulong Cluster, Guid Transfer, long Offset);

/// <summary>Hands this node's SQLite file to members that have none. For each transfer it makes a copy of one moment.</summary>
internal sealed class TableDonor : IDisposable
{
    /// <summary>The response after the last piece has no bytes.</summary>
    public static readonly Question<PieceRequest, byte[]> Question =
        new($"{ModelQuestion.Question.Address}/donor", TimeSpan.FromSeconds(5)) { Dispatcher = ProjectionActor.Dispatcher };

    /// <summary>The messages of the log wait behind a piece.</summary>
    private const int PieceBytes = 256 << 10;

    private readonly string _databaseFile;
    private readonly Loans<Guid, Copy> _copies;

    /// <summary>Deletes a copy that was being made when the process ended.</summary>
    public TableDonor(string databaseFile, TimeProvider time)
    {
        _databaseFile = databaseFile;
        _copies = new(time);
        var leftOver = Directory.GetFiles(Path.GetDirectoryName(databaseFile)!, $"{Path.GetFileName(databaseFile)}*.outgoing*");
        Array.ForEach(leftOver, DiskNames.Delete);
    }

    /// <exception cref="IOException">The transfer has failed.</exception>
    public byte[] Read(PieceRequest request)
    {
        var copy = _copies.Find(request.Transfer) ?? (request.Offset == 0 ? _copies.Add(request.Transfer, MakeCopy()) : null);
        if (copy?.File is not { } file)
        {
            throw new IOException(copy?.Failure ?? "it has given the copy up");
        }

        var piece = new byte[Math.Clamp(file.Length - request.Offset, 0, PieceBytes)];
        file.Position = request.Offset;
        file.ReadExactly(piece);
        if (piece.Length == 0)
        {
            _copies.Close(request.Transfer);
        }

        return piece;
    }

    public void Dispose() => _copies.Dispose();

    /// <summary>The projections go on meanwhile. The copy has no name, so nothing is left of it when it is closed.</summary>
    private Copy MakeCopy()
    {
        if (!File.Exists(_databaseFile))
        {
            return new(null, "it has no tables yet");
        }

        // On some of Windows' file systems, an earlier copy keeps its name until it is closed.
        var scratch = $"{_databaseFile}.{Guid.NewGuid():N}.outgoing";
        try
        {
            if (!TablesCopy.Make(_databaseFile, scratch) || SqliteDamage.IsConfirmed(scratch))
            {
                return new(null, $"its {Path.GetFileName(_databaseFile)} is damaged");
            }

            return new(new FileStream(scratch, FileMode.Open, FileAccess.Read, FileShare.Delete), null);
        }
        catch (Exception cause) when (cause is SqliteException or IOException or UnauthorizedAccessException)
        {
            return new(null, cause.Message);
        }
        finally
        {
            SqliteDatabase.DeleteFiles(scratch);
        }
    }

    /// <summary>A failure is kept, so that the transfer's repeated requests do not each start another copy.</summary>
    private sealed record Copy(FileStream? File, string? Failure) : IDisposable
    {
        public void Dispose() => File?.Dispose();
    }
}
