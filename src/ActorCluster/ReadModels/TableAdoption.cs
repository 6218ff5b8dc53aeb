using System.Text.Json;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.ReadModels;

/// <summary>
/// Gets a node without an SQLite file the file of another member, if retention or compaction has removed a part of the sources. Tables
/// that were built from the rest would give other totals than those of the other members. The file holds its own declarations and
/// positions, so the lanes treat it like one that this node has written.
/// </summary>
/// <param name="parts">The node's read models.</param>
/// <param name="databaseFile">This node's read-models.db, which does not exist.</param>
/// <param name="system">Reaches the other members.</param>
/// <param name="log">Hears what became of it.</param>
internal sealed class TableAdoption(ReadModelParts parts, string databaseFile, ActorSystem system, ILoggingAdapter log)
{
    private static readonly TimeSpan FoundWithin = TimeSpan.FromSeconds(5);

    /// <summary>A donor copies its whole file before it sends the first piece.</summary>
    private static readonly TimeSpan PieceWithin = TimeSpan.FromMinutes(2);

    /// <summary>Ends with or without a file.</summary>
    /// <exception cref="ReadUnavailableException">This node has not caught up with a leader yet.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await parts.CatchUpAsync(Consistency.Linearizable, stop);
        var controls = new LocalControls(parts);
        var losses = await Task.WhenAll(parts.Progress.Models.Select(state => controls.LostAsync(state.Model)));
        if (losses.FirstOrDefault(loss => loss is not null) is not { } lost)
        {
            return;
        }

        var reports = await new ReadModelControls(parts, system).ListAsync(stop);
        var donors =
            from peer in parts.Peers()
            let tables = reports.ReadModels.Where(model => model is { Database: "sqlite", Position: > 0 } && model.Node == peer.Name.Name)
            where tables.Any()
            let known = tables.Where(model => parts.Progress.Find(model.Name) is not null)
            orderby known.Count() descending, known.Sum(model => model.Skipped + model.Lag)
            select peer;
        foreach (var (name, address) in donors)
        {
            if (await CopyAsync(address!, stop) is not { } problem)
            {
                log.Info("The tables of the read models are copied from {0}, because {1}", name, lost);
                return;
            }

            log.Warning("The tables of the read models cannot be copied from {0}: {1}", name, problem);
        }

        log.Warning("The read models are built from what is left, because {0} and no member has handed over its tables", lost);
    }

    /// <returns>Null, or why it has failed.</returns>
    private async Task<string?> CopyAsync(Address member, CancellationToken stop)
    {
        var scratch = $"{databaseFile}.incoming";
        try
        {
            var donor = await system.ActorSelection($"{member}/user/{ReadModelsActor.Name}/{TableDonorActor.Name}")
                .ResolveOne(FoundWithin, stop);
            if (await ReceiveAsync(donor, scratch, stop) is { } refusal)
            {
                return refusal;
            }

            // A write-ahead log of the lost file must not be applied to this one.
            SqliteDatabase.DeleteFiles(databaseFile);
            File.Move(scratch, databaseFile);
            return null;
        }
        catch (Exception cause) when (cause is ActorNotFoundException or AskTimeoutException or IOException or UnauthorizedAccessException)
        {
            return cause is ActorNotFoundException ? "it does not answer, or runs an earlier release" : cause.Message;
        }
        finally
        {
            File.Delete(scratch);
        }
    }

    /// <returns>Null, or the donor's refusal.</returns>
    private async Task<string?> ReceiveAsync(IActorRef donor, string path, CancellationToken stop)
    {
        await using var file = File.Create(path);
        for (var request = new PieceRequest(parts.ClusterId(), Guid.NewGuid(), 0); ; request = request with { Offset = file.Position })
        {
            switch (await donor.Ask<object>(JsonSerializer.SerializeToUtf8Bytes(request), PieceWithin, stop))
            {
                case byte[] { Length: > 0 } piece:
                    await file.WriteAsync(piece, stop);
                    break;
                case byte[]:
                    file.Flush(flushToDisk: true);
                    stop.ThrowIfCancellationRequested();
                    return null;
                case var refusal:
                    return $"{refusal}";
            }
        }
    }
}
