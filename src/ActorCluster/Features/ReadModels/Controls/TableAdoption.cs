using ActorCluster.Core;
using ActorCluster.Legacy.ReadModels;
using ActorCluster.Peers;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using Akka.Event;

namespace ActorCluster.ReadModels.Controls;

/// <summary>
/// Gets a node without an SQLite file the file of another member, if retention or compaction has removed a part of the sources. Tables
/// that were built from the rest would give other totals than those of the other members. The file holds its own declarations and
/// positions, so the lanes treat it like one that this node has written.
/// </summary>
/// <param name="parts">The node's read models.</param>
/// <param name="databaseFile">This node's read-models.db, which does not exist.</param>
/// <param name="log">Hears what became of it.</param>
internal sealed class TableAdoption(ReadModelParts parts, string databaseFile, ILoggingAdapter log)
{
    private const int MaxRounds = 10;
    private const int AttemptsOfMember = 2;

    /// <summary>How often a silent member is asked again while no member with complete tables has answered.</summary>
    private const int RoundsForSilent = 2;

    /// <summary>A donor copies its whole file before it sends the first piece. While its node lives, it has ten minutes.</summary>
    private const int AttemptsOfPiece = 120;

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
        var waits = 0;
        for (var round = 0; round < MaxRounds; round++)
        {
            var (donors, isAnySilent) = await DonorsAsync(stop);
            var best = donors.FirstOrDefault(donor => failed.Count(donor.Name.Equals) < AttemptsOfMember);
            if (isAnySilent && waits < RoundsForSilent && best is not { Lacking: 0 })
            {
                waits++;
                log.Info("The read models wait for a member that has not answered, because {0}", lost);
            }
            else if (best is { Name: var name })
            {
                log.Info("The read models wait for a copy of the tables of {0}, because {1}", name, lost);
                if (await CopyAsync(name, stop) is not { } problem)
                {
                    log.Info("The tables of the read models are copied from {0}", name);
                    return true;
                }

                log.Warning("The tables of the read models cannot be copied from {0}: {1}", name, problem);
                failed.Add(name);
                waits = 0;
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
    private async Task<(IEnumerable<Donor> Donors, bool IsAnySilent)> DonorsAsync(CancellationToken stop)
    {
        var all = await new ReadModelControls(parts).ListAsync(stop);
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
            from peer in parts.Peers.Others
            let tables = reports[peer.Name]
            where tables.Any()
            let valuable = tables.Where(model => needed.Contains(model.Name))
            let lacking = valuable.Sum(model => model.Skipped + Math.Max(0, lostThrough[model.Name] - model.Position))
                + needed.Except(valuable.Select(model => model.Name)).Sum(name => Math.Max(1, lostThrough[name]))
            orderby valuable.Count() descending, lacking, tables.Sum(model => model.Position) descending
            select new Donor(peer, lacking);

        // A member that cannot open its file has told as little as a silent one.
        var isAnyClosed = all.ReadModels.Any(model => model is { State: "failed", Tables: [] } && needed.Contains(model.Name));
        return (donors, isAnyClosed || all.Unreachable.Count > 0);
    }

    /// <returns>Null, or why it has failed.</returns>
    private async Task<string?> CopyAsync(NodeId member, CancellationToken stop)
    {
        var scratch = $"{databaseFile}.incoming";
        try
        {
            if (await ReceiveAsync(member, scratch, stop) is { } why)
            {
                return why;
            }

            // The donor may have lacked the disk space to add them.
            UncheckedTables.AddChecksums(scratch, log);

            // A write-ahead log of the lost file must not be applied to this one.
            SqliteDatabase.DeleteFiles(databaseFile);
            DiskNames.Move(scratch, databaseFile);
            return null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return cause.Message;
        }
        finally
        {
            DiskNames.Delete(scratch);
        }
    }

    /// <returns>Null, or why the file is not whole.</returns>
    private async Task<string?> ReceiveAsync(NodeId donor, string path, CancellationToken stop)
    {
        await using var file = File.Create(path);
        var transfer = Guid.NewGuid();
        while (true)
        {
            var (piece, error) = await AskAsync(donor, new(parts.ClusterId(), transfer, file.Position)).WaitAsync(stop);
            if (piece is null)
            {
                return error ?? "it does not answer";
            }

            if (piece.Length == 0)
            {
                file.FlushToDisk();
                stop.ThrowIfCancellationRequested();
                return null;
            }

            await file.WriteAsync(piece, stop);
        }
    }

    /// <summary>Repeats the request while the silent donor still reports tables.</summary>
    private async Task<Reply<byte[]>> AskAsync(NodeId donor, PieceRequest request)
    {
        var report = ModelQuestion.Question with { Timeout = TableDonor.Question.Timeout };
        for (var attempt = 1; ; attempt++)
        {
            var reply = await parts.Peers.AskAsync(donor, TableDonor.Question, request);
            if (reply is not (null, null) || attempt == AttemptsOfPiece)
            {
                return reply;
            }

            var (answer, _) = await parts.Peers.AskAsync(donor, report, new(request.Cluster, ModelMove.None, null, IsSharedDone: false));
            if (answer?.Models.Any(model => model.Position > 0) != true)
            {
                return reply;
            }
        }
    }

    private sealed record Donor(NodeId Name, long Lacking);
}
