using System.Text.Json;
using ActorCluster.Core;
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
/// <param name="scope">Reaches the other members.</param>
/// <param name="log">Hears what became of it.</param>
internal sealed class TableAdoption(ReadModelParts parts, string databaseFile, LogScope scope, ILoggingAdapter log)
{
    private const int MaxRounds = 10;
    private const int AttemptsOfMember = 2;

    /// <summary>How often a silent member is asked again while no member with complete tables has answered.</summary>
    private const int RoundsForSilent = 2;

    /// <summary>A donor copies its whole file before it sends the first piece. While its node lives, it has ten minutes.</summary>
    private const int AttemptsOfPiece = 120;

    private static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    /// <summary>Ends with or without a file.</summary>
    /// <exception cref="ReadUnavailableException">This node has not caught up with a leader yet.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await parts.CatchUpAsync(Consistency.Linearizable, stop);
        var losses = await Task.WhenAll(parts.Progress.Models.Select(state => SourceLoss.Of(state.Model).DescribeAsync(parts)));
        if (losses.FirstOrDefault(loss => loss is not null) is { } lost && !await TryAdoptAsync(lost, stop))
        {
            log.Warning("The read models are built from what is left, because {0} and no member has handed over its tables", lost);
        }
    }

    /// <summary>After a failure all members are asked anew: the donor may be back, or a better one.</summary>
    private async Task<bool> TryAdoptAsync(string lost, CancellationToken stop)
    {
        List<NodeId> failed = [];
        for (var round = 0; round < MaxRounds; round++)
        {
            var (donors, isAnySilent) = await DonorsAsync(stop);
            var (name, address, lacking) = donors.FirstOrDefault(donor => failed.Count(donor.Name.Equals) < AttemptsOfMember);
            if (isAnySilent && round < RoundsForSilent && (address is null || lacking > 0))
            {
                log.Info("The read models wait for a member that has not answered, because {0}", lost);
            }
            else if (address is not null)
            {
                log.Info("The read models wait for a copy of the tables of {0}, because {1}", name, lost);
                if (await CopyAsync(address, stop) is not { } problem)
                {
                    log.Info("The tables of the read models are copied from {0}", name);
                    return true;
                }

                log.Warning("The tables of the read models cannot be copied from {0}: {1}", name, problem);
                failed.Add(name);
            }
            else if (failed.Count == 0)
            {
                return false;
            }

            await Task.Delay(Pause, parts.Progress.Time, stop);
            await parts.CatchUpAsync(Consistency.Linearizable, stop);
        }

        return false;
    }

    /// <summary>
    /// The members that have tables, the most complete first. Lag is no loss while the source still has the changes. This node's state
    /// decides that, because a member that is catching up may not know of a removal yet.
    /// </summary>
    private async Task<(IEnumerable<(NodeId Name, Address? Address, long Lacking)> Donors, bool IsAnySilent)> DonorsAsync(
        CancellationToken stop)
    {
        var all = await new ReadModelControls(parts, scope).ListAsync(stop);
        var (lostThrough, needed) = (new Dictionary<string, long>(), new HashSet<string>());
        foreach (var state in parts.Progress.Models)
        {
            var loss = SourceLoss.Of(state.Model);
            lostThrough[state.Model.Name] = await loss.ThroughAsync(parts);
            if (await loss.DescribeAsync(parts) is not null)
            {
                needed.Add(state.Model.Name);
            }
        }

        var reports = all.ReadModels.Where(model => model is { Database: "sqlite", Position: > 0 } && lostThrough.ContainsKey(model.Name))
            .ToLookup(model => model.Node);
        var donors =
            from peer in parts.Peers()
            let tables = reports[peer.Name.Name]
            where tables.Any()
            let valuable = tables.Where(model => needed.Contains(model.Name))
            let lacking = valuable.Sum(model => model.Skipped + Math.Max(0, lostThrough[model.Name] - model.Position))
                + needed.Except(valuable.Select(model => model.Name)).Sum(name => Math.Max(1, lostThrough[name]))
            orderby valuable.Count() descending, lacking, tables.Sum(model => model.Position) descending
            select (peer.Name, peer.Address, lacking);

        // A member that cannot open its file has told as little as a silent one.
        var isAnyClosed = all.ReadModels.Any(model => model is { State: "failed", Tables: [] } && needed.Contains(model.Name));
        return (donors, isAnyClosed || all.Unreachable.Count > 0);
    }

    /// <returns>Null, or why it has failed.</returns>
    private async Task<string?> CopyAsync(Address member, CancellationToken stop)
    {
        var scratch = $"{databaseFile}.incoming";
        try
        {
            var parent = scope.System.ActorSelection($"{member}{scope.PathOf(ReadModelsActor.Name)}");
            var donor = await scope.System.ActorSelection($"{member}{scope.PathOf(ReadModelsActor.Name)}/{TableDonorActor.Name}")
                .ResolveOne(AnswersWithin, stop);
            var first = await parent.ResolveOne(AnswersWithin, stop);
            if (await ReceiveAsync(donor, async () => first.Equals(await parent.ResolveOne(AnswersWithin, stop)), scratch, stop) is { } why)
            {
                return why;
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

    /// <returns>Null, or why the file is not whole.</returns>
    private async Task<string?> ReceiveAsync(IActorRef donor, Func<Task<bool>> isSameProcess, string path, CancellationToken stop)
    {
        await using var file = File.Create(path);
        for (var request = new PieceRequest(parts.ClusterId(), Guid.NewGuid(), 0); ; request = request with { Offset = file.Position })
        {
            switch (await AskAsync(donor, isSameProcess, request, stop))
            {
                case byte[] { Length: > 0 } piece:
                    await file.WriteAsync(piece, stop);
                    break;
                case byte[]:
                    file.FlushToDisk();
                    stop.ThrowIfCancellationRequested();
                    return null;
                case var refusal:
                    return $"{refusal}";
            }
        }
    }

    /// <returns>The donor's answer, or a text.</returns>
    private static async Task<object> AskAsync(IActorRef donor, Func<Task<bool>> isSameProcess, PieceRequest piece, CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await donor.Ask<object>(JsonSerializer.SerializeToUtf8Bytes(piece), AnswersWithin, stop);
            }
            catch (AskTimeoutException) when (attempt < AttemptsOfPiece)
            {
                if (!await isSameProcess())
                {
                    return "it has started again";
                }
            }
        }
    }
}
