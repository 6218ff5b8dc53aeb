using ActorCluster.Backups;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Spaces;
using Akka.Event;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces;

/// <summary>
/// Restores a space from a backup, or rebuilds it from a surviving replica. Both make a seed, record it with <see cref="RefoundSpace"/>,
/// and wait for the new group. A refusal is a <see cref="CommandFailedException"/>.
/// </summary>
internal sealed class SpaceRecovery(NodeSpaces spaces, string name, CancellationToken cancellation)
{
    private const int UploadPieceBytes = 64 << 10;

    /// <summary>How long a founder may keep failing before the caller is told. The founding goes on.</summary>
    private const int FailureTimeoutMs = 20_000;

    private const int PollMs = 50;

    private Replica Root => spaces.Root;

    public async Task RestoreAsync(Stream backup, SpaceRestoreOptions options)
    {
        var plan = await spaces.Plan.ReadAsync(Consistency.Linearizable, cancellation);
        var replaced = options.Replace ? plan.Find(name) : null;
        var settings = new CreateSpace(
            name, options.Replicas ?? replaced?.ReplicaCount ?? 3, options.QuotaBytes ?? replaced?.QuotaBytes ?? 0,
            Root.Settings.Spaces.MaxCount);
        using (var draft = spaces.Seeds.Begin())
        {
            var refound = new RefoundSpace(settings, draft.Seed, replaced?.Id ?? 0, replaced?.Layout.Group ?? 0);
            if ((await Root.ReadAsync(new SpaceOperationCheck(refound), Consistency.Local, cancellation)).Rejection is { } rejection)
            {
                throw new CommandFailedException(Failures.Of(rejection));
            }

            await BlockingThreads.RunAsync(async () =>
            {
                refound = refound with { SavedAtUnixMs = await ReceiveAsync(backup, draft, options) };
            });

            // The replaced space may have moved during the upload.
            plan = await spaces.Plan.ReadAsync(Consistency.Linearizable, cancellation);
            var retirement = plan.Find(name) is { } old ? new GroupRetirement(spaces, old, options.GoneNodes) : null;
            await (retirement?.RequirePossibleAsync(cancellation) ?? Task.CompletedTask);
            await spaces.Plan.ChangeAsync(refound, CancellationToken.None);
            await (retirement?.ConfirmAsync(cancellation) ?? Task.CompletedTask);
        }

        Root.Scope.Log.Info("Space {0} is restored from a backup.", name);
        await WaitUntilServedAsync();
    }

    public async Task<SpaceRebuild> RebuildAsync(long bumpRevision, bool isDryRun, IReadOnlyList<string> gone)
    {
        var space = await FindWithoutMajorityAsync();
        var retirement = new GroupRetirement(spaces, space, gone);
        await (isDryRun ? Task.CompletedTask : retirement.RequirePossibleAsync(cancellation));
        List<Survivor> survivors = [.. NodesOf(space).Where(spaces.Beats.IsUp).Select(node => new Survivor(spaces, node))];
        try
        {
            await Task.WhenAll(survivors.Select(each => each.SalvageAsync(space, bumpRevision, cancellation)));
            var best = BestOf(survivors);
            var result = ReportOn(space, best, survivors);
            if (!isDryRun)
            {
                var settings = new CreateSpace(name, space.ReplicaCount, space.QuotaBytes, Root.Settings.Spaces.MaxCount);
                var seed = new SpaceSeed(best.Node, best.Remains.SeedId!.Value);
                var refound = new RefoundSpace(settings, seed, space.Id, space.Layout.Group) { SavedAtUnixMs = space.TenantSinceUnixMs };
                await spaces.Plan.ChangeAsync(refound, CancellationToken.None);
                Root.Scope.Log.Warning("Space {0} is rebuilt from {1}: {2}", name, best.Node, string.Join("; ", result.Warnings));
            }

            await Task.WhenAll(survivors.Select(each => each.ReleaseAsync()));
            if (isDryRun)
            {
                var obstacle = await retirement.FindObstacleAsync(cancellation);
                return obstacle is null ? result : result with { Warnings = [.. result.Warnings, obstacle] };
            }

            await retirement.ConfirmAsync(cancellation);
            await WaitUntilServedAsync();
            return result;
        }
        finally
        {
            survivors.ForEach(each => each.Dispose());
        }
    }

    private static IEnumerable<Core.NodeId> NodesOf(Space space) => space.Layout.All.Select(seat => seat.Node).Distinct().Order();

    private static CommandFailedException Refusal(Code code, string message) => new(Failures.Of(code, message).Failure);

    private static SpaceRebuild ReportOn(Space space, Survivor best, List<Survivor> survivors)
    {
        var remains = best.Remains;
        var intact = survivors.Where(each => each.Remains.Problems.Count == 0).Select(each => each.Node);
        string[] lost = [.. NodesOf(space).Except(intact).Select(node => node.Name)];
        var lastWrite = DateTimeOffset.FromUnixTimeMilliseconds(remains.LastWriteUnixMs);
        List<string> losses = [.. remains.Problems];
        if (lost.Length > 0)
        {
            losses.Add($"any write after {lastWrite:u} (entry {remains.Index}, revision {remains.Revision}) that reached only "
                + $"{string.Join(", ", lost)} is lost, even if it was acknowledged");
        }

        losses.Add("writes whose outcome was unknown may be applied");
        losses.Add("read models are built anew, without rows whose source is gone");
        return new(best.Node.Name, remains.Revision, lastWrite, lost, losses);
    }

    /// <summary>The log that would win an election has every committed entry that any of them has (§5.4.1).</summary>
    private Survivor BestOf(List<Survivor> survivors)
    {
        if (survivors.Find(each => each.IsLost) is { } gone)
        {
            throw Refusal(Code.Unavailable, $"space '{name}' is unchanged, because the connection to {gone.Node} was lost: try again");
        }

        var problems = string.Concat(survivors.SelectMany(each => each.Remains.Problems, (each, text) => $"; {each.Node}: {text}"));
        return survivors.Where(each => each.Remains.SeedId is not null).MaxBy(each => (each.Remains.Term, each.Remains.Index))
            ?? throw Refusal(Code.Conflict, $"no running node has data of space '{name}': use 'space restore --replace'{problems}");
    }

    /// <returns>The seed's <see cref="RefoundSpace.SavedAtUnixMs"/>.</returns>
    private async Task<long?> ReceiveAsync(Stream backup, SeedFiles.Draft draft, SpaceRestoreOptions options)
    {
        try
        {
            await draft.ReplaceAsync(async write =>
            {
                for (var buffer = new byte[UploadPieceBytes]; await backup.ReadAsync(buffer, cancellation) is > 0 and var count;)
                {
                    await write(buffer.AsMemory(0, count));
                }
            });
            var source = RestoreSource.Of(new BackupFile(draft.FilePath));
            var chosen = SpaceExtract.Choose(source.Spaces, options.FromSpace, name, options.Replace);
            await draft.ReplaceAsync(write => SpaceExtract.WriteAsync(source, chosen, write));
            var lastWrite = await draft.CompleteAsync(options.BumpRevision);
            return (options.ExtractOf ?? chosen) == name ? lastWrite?.ToUnixTimeMilliseconds() ?? 0 : null;
        }
        catch (FormatException wrong)
        {
            throw Refusal(Code.Invalid, wrong.Message.Replace(draft.FilePath, "the file", StringComparison.Ordinal));
        }
        catch (SeedFiles.NoRoomException full)
        {
            throw Refusal(Code.NoSpace, $"space '{name}' is not restored: {full.Message}");
        }
    }

    private async Task<Space> FindWithoutMajorityAsync()
    {
        var plan = await spaces.Plan.ReadAsync(Consistency.Linearizable, cancellation);
        var space = plan.Find(name) ?? throw Refusal(Code.NotFound, plan.AbsenceOf(name));
        if (!space.Layout.IsServedIn(Root.ClusterId))
        {
            throw Refusal(Code.Conflict, $"space '{name}' is being created or restored: see 'actorcluster space list'");
        }

        while (!spaces.Beats.IsComplete)
        {
            await Root.Log.DelayAsync(PollMs, cancellation);
        }

        // A read decides, because this node may be unable to hear nodes that the others hear.
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reads = NodesOf(space).Where(spaces.Beats.IsUp)
            .Select(node => spaces.Starter.AskAsync(node, space.Layout.Group, answered.Token));
        await foreach (var read in Task.WhenEach(reads))
        {
            if (await read is not null)
            {
                await answered.CancelAsync();
                throw Refusal(Code.Conflict, $"space '{name}' has a majority, so it needs no rebuild");
            }
        }

        return space;
    }

    private async Task WaitUntilServedAsync()
    {
        await spaces.Plan.ReadAsync(Consistency.Local, cancellation);
        for (var failingMs = 0; ; await Root.Log.DelayAsync(PollMs, cancellation))
        {
            var layout = spaces.Plan.Current.Find(name)?.Layout ?? throw Refusal(Code.Conflict, $"space '{name}' was deleted meanwhile");
            if (layout.IsServedIn(Root.ClusterId))
            {
                return;
            }

            var failed = layout.Replicas.Select(seat => spaces.Beats.Of(seat.Node, layout.Group))
                .FirstOrDefault(report => report?.Role == "failed");
            var problem = failed?.Warnings[0] ?? spaces.Replicas.Find(layout.Group)?.Shortage
                ?? (Root.View.Member.Leader is null ? "the default space has no leader" : null)
                ?? (layout.Replicas.Count == 0 ? "it is not placed on any node" : null);
            failingMs += problem is null ? 0 : PollMs;
            if (failingMs > FailureTimeoutMs)
            {
                throw Refusal(Code.OutcomeUnknown, $"space '{name}' is recorded, but does not serve yet ('space list'): {problem}");
            }
        }
    }
}
