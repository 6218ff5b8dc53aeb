using ActorCluster.Client.Administration;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Akka.Event;
using static ActorCluster.Spaces.Recovery.Refounding;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces.Recovery;

/// <summary>Rebuilds a space from a surviving replica. A refusal is a <see cref="CommandFailedException"/>.</summary>
internal sealed class SpaceRebuilder(
    PlanView plans,
    NodeBeats beats,
    Relay relay,
    GroupLookup lookup,
    GroupRetirement retirement,
    Refounding refounding,
    ILoggingAdapter logger)
{
    public async Task<SpaceRebuild> RebuildAsync(string name, bool isDryRun, IReadOnlyList<string> gone, CancellationToken cancellation)
    {
        var space = await FindWithoutMajorityAsync(name, cancellation);
        await (isDryRun ? Task.CompletedTask : retirement.RequirePossibleAsync(space, gone, cancellation));
        List<Survivor> survivors = [.. NodesOf(space).Where(beats.IsUp).Select(node => new Survivor(relay, node))];
        try
        {
            await Task.WhenAll(survivors.Select(each => each.SalvageAsync(space, cancellation)));
            var best = BestOf(name, survivors);
            var result = ReportOn(space, best, survivors);
            if (!isDryRun)
            {
                var settings = refounding.SettingsOf(name, space.ReplicaCount, space.QuotaBytes);
                var seed = new SpaceSeed(best.Node, best.Remains.SeedId!.Value);
                var refound = new RefoundSpace(settings, seed, space.Id, space.Layout.Group) { SavedAtUnixMs = space.TenantSinceUnixMs };
                await plans.ChangeAsync(refound, CancellationToken.None);
                logger.Warning("Space {0} is rebuilt from {1}: {2}", name, best.Node, string.Join("; ", result.Warnings));
            }

            await Task.WhenAll(survivors.Select(each => each.ReleaseAsync()));
            if (isDryRun)
            {
                var obstacle = await retirement.FindObstacleAsync(space, gone, cancellation);
                return obstacle is null ? result : result with { Warnings = [.. result.Warnings, obstacle] };
            }

            await retirement.ConfirmAsync(space, gone, cancellation);
            await refounding.WaitUntilServedAsync(name, cancellation);
            return result;
        }
        finally
        {
            survivors.ForEach(each => each.Dispose());
        }
    }

    private static IEnumerable<Core.NodeId> NodesOf(Space space) => space.Layout.All.Select(seat => seat.Node).Distinct().Order();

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
    private static Survivor BestOf(string name, List<Survivor> survivors)
    {
        if (survivors.Find(each => each.IsLost) is { } gone)
        {
            throw Refusal(Code.Unavailable, $"space '{name}' is unchanged, because the connection to {gone.Node} was lost: try again");
        }

        var problems = string.Concat(survivors.SelectMany(each => each.Remains.Problems, (each, text) => $"; {each.Node}: {text}"));
        return survivors.Where(each => each.Remains.SeedId is not null).MaxBy(each => (each.Remains.Term, each.Remains.Index))
            ?? throw Refusal(Code.Conflict, $"no running node has data of space '{name}': use 'space restore --replace'{problems}");
    }

    private async Task<Space> FindWithoutMajorityAsync(string name, CancellationToken cancellation)
    {
        var plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
        var space = plan.Find(name) ?? throw Refusal(Code.NotFound, plan.AbsenceOf(name));
        if (!plans.IsServed(space.Layout))
        {
            throw Refusal(Code.Conflict, $"space '{name}' is being created or restored: see 'actorcluster space list'");
        }

        await beats.WaitUntilCompleteAsync(cancellation);

        // A read decides, because this node may be unable to hear nodes that the others hear.
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reads = NodesOf(space).Where(beats.IsUp)
            .Select(node => lookup.AskAsync(node, space.Layout.Group, answered.Token));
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
}
