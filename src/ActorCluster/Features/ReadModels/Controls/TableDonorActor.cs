using System.Text.Json;
using Akka.Actor;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels;

/// <summary>Asks a <see cref="TableDonorActor"/> for a piece of its file. It travels as JSON.</summary>
/// <param name="Cluster">The asking node's cluster.</param>
/// <param name="Transfer">The same for all pieces of one copy.</param>
/// <param name="Offset">Where the piece begins. A request may be repeated.</param>
internal sealed record PieceRequest(ulong Cluster, Guid Transfer, long Offset);

/// <summary>
/// /user/read-models/donor: hands this node's SQLite file to members that have none. It makes a copy of one moment and answers each
/// <see cref="PieceRequest"/> with bytes, with none after the last piece, or with a text that says why it cannot.
/// </summary>
/// <param name="databaseFile">This node's read-models.db.</param>
/// <param name="clusterId">This node's cluster.</param>
internal sealed class TableDonorActor(string databaseFile, Func<ulong> clusterId) : UntypedActor, IWithTimers
{
    public const string Name = "donor";

    /// <summary>The messages of the log wait behind a piece.</summary>
    private const int PieceBytes = 256 << 10;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Guid, FileStream> _copies = [];

    /// <summary>Why a transfer has failed. Its repeated requests get this answer instead of starting another copy.</summary>
    private readonly Dictionary<Guid, string> _failures = [];

    public ITimerScheduler Timers { get; set; } = null!;

    private string Scratch => $"{databaseFile}.outgoing";

    public static Props Props(string databaseFile, Func<ulong> clusterId) =>
        Akka.Actor.Props.Create(() => new TableDonorActor(databaseFile, clusterId)).WithDispatcher(ProjectionActor.Dispatcher);

    /// <summary>Deletes a copy that was being made when the process ended.</summary>
    protected override void PreStart() => SqliteDatabase.DeleteFiles(Scratch);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case byte[] json:
                Sender.Tell(Answer(JsonSerializer.Deserialize<PieceRequest>(json)!));
                break;
            case Abandoned(var transfer):
                End(transfer);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void PostStop() => _copies.Values.ToList().ForEach(copy => copy.Dispose());

    private object Answer(PieceRequest request)
    {
        if (request.Cluster != clusterId())
        {
            return "it belongs to another cluster";
        }

        if (_failures.TryGetValue(request.Transfer, out var failure))
        {
            return failure;
        }

        try
        {
            if (request.Offset == 0 && !_copies.ContainsKey(request.Transfer))
            {
                _copies[request.Transfer] = MakeCopy();
            }

            return _copies.TryGetValue(request.Transfer, out var copy) ? Read(copy, request) : "it has given the copy up";
        }
        catch (Exception cause) when (cause is SqliteException or IOException or UnauthorizedAccessException)
        {
            End(request.Transfer);
            Timers.StartSingleTimer(request.Transfer, new Abandoned(request.Transfer), AbandonedAfter);
            return _failures[request.Transfer] = cause.Message;
        }
    }

    /// <summary>The projections go on meanwhile. The copy has no name, so nothing is left of it when it is closed.</summary>
    private FileStream MakeCopy()
    {
        try
        {
            SqliteDatabase.CopyFile(databaseFile, Scratch);
            return new FileStream(Scratch, FileMode.Open, FileAccess.Read, FileShare.Delete);
        }
        finally
        {
            SqliteDatabase.DeleteFiles(Scratch);
        }
    }

    private byte[] Read(FileStream copy, PieceRequest request)
    {
        var piece = new byte[Math.Clamp(copy.Length - request.Offset, 0, PieceBytes)];
        copy.Position = request.Offset;
        copy.ReadExactly(piece);
        Timers.StartSingleTimer(request.Transfer, new Abandoned(request.Transfer), piece.Length > 0 ? AbandonedAfter : TimeSpan.Zero);
        return piece;
    }

    private void End(Guid transfer)
    {
        _failures.Remove(transfer);
        _copies.Remove(transfer, out var copy);
        copy?.Dispose();
    }

    private sealed record Abandoned(Guid Transfer) : INoSerializationVerificationNeeded;
}
