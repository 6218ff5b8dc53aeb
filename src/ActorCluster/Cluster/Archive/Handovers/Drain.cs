using ActorCluster.Archive.Succession;
using ActorCluster.Archive.Writing;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces;

namespace ActorCluster.Archive.Handovers;

/// <summary>Stops the writes of a cluster of one, and archives every write that it has acknowledged, in all its spaces.</summary>
/// <param name="node">The node.</param>
/// <param name="archive">Its archive.</param>
/// <param name="watch">Knows whether the cluster is production yet.</param>
internal sealed class Drain(LocalNode node, NodeArchive archive, ProductionWatch watch)
{
    private const int PollMs = 20;
    private const int CheckTimeoutMs = 2000;

    /// <summary>How long it waits for an upload that does not advance.</summary>
    private const int StallTimeoutMs = 10_000;

    /// <summary>Changes while uploads advance.</summary>
    private long Steps => archive.Hosted().Sum(each => each.Tracker.Progress.StoredChunks + each.Tracker.Progress.Restorable
        + each.Tracker.Progress.Archived);

    /// <summary>Refuses or allows writes, and pauses or resumes the work of all spaces with that.</summary>
    /// <returns>Whether that is a change.</returns>
    public bool SetHeld(bool isHeld)
    {
        var isChange = node.Fence.SetHeld(isHeld);
        if (isChange)
        {
            node.Default.Scope.Events.Publish(new PauseChanged());
        }

        return isChange;
    }

    /// <exception cref="IOException">The upload has stalled.</exception>
    /// <exception cref="ReadUnavailableException">A space does not respond.</exception>
    public async Task RunAsync()
    {
        // Uploads into an emptied archive are of no use. A restored cluster needs its own writes to become production.
        await Task.WhenAny(watch.CheckNowAsync(), archive.Time.DelayAsync(CheckTimeoutMs, CancellationToken.None));
        await WaitAsync(() => watch.HasTakeover ? "this cluster's first bases" : null);
        await node.FlushAuditAsync();

        SetHeld(true);
        await WaitAsync(() => node.Fence.HasPasses || node.Replicas.Any(IsWriting) ? "the writes in flight" : null);
        await Task.WhenAll(node.Replicas.Select(CatchUpAsync));

        var bases = ArchiverOf(node.Default)!.Bases;
        var saving = bases.SaveSideDataAsync();
        await WaitAsync(() => saving.IsCompleted ? null : "registers and shared data");
        if (!await saving)
        {
            throw new IOException("the archive lacks registers and shared data");
        }

        var plan = await node.Plan.ReadAsync(Consistency.Linearizable, CancellationToken.None);
        var spaces = plan.Spaces.Where(space => node.Plan.IsServed(space.Layout)).ToList();
        Dictionary<SpaceArchiver, Flush> flushes = [];
        await WaitAsync(() => UrgeUploads(spaces, flushes));
    }

    private static bool IsWriting(Replica replica) => replica.Log.Requests.Count > 0;

    private static SpaceArchiver? ArchiverOf(Replica replica) => replica.Services.Find<IArchiveBacklog>() as SpaceArchiver;

    /// <summary>A new space, and one that has slept since the node's start, have no progress yet.</summary>
    private static bool Lags(ProgressTracker tracker) => tracker.IsBehind || tracker.Progress.Restorable == 0;

    /// <summary>A replica responds just before it publishes its applied index.</summary>
    private async Task CatchUpAsync(Replica replica)
    {
        try
        {
            var read = await replica.CatchUpAsync(Consistency.Local, CancellationToken.None);
            await WaitAsync(() => replica.View.Machine.Applied.Index < read.Applied ? "the last applied entries" : null);
        }
        catch (ReadUnavailableException) when (!replica.IsDefault && replica.Fault.Failure is null)
        {
            // It may be falling asleep, which it does only long after its last write.
            await WaitAsync(() => replica.Scope.WhenStopped.IsCompleted ? null : $"the last writes of space {replica.Scope.Space}");
        }
    }

    /// <returns>What the archive still lacks; null if nothing.</returns>
    private string? UrgeUploads(List<Space> spaces, Dictionary<SpaceArchiver, Flush> flushes)
    {
        foreach (var archiver in node.Replicas.Select(ArchiverOf).OfType<SpaceArchiver>().Where(each => Lags(each.Tracker)))
        {
            if (!flushes.TryGetValue(archiver, out var flush))
            {
                flushes[archiver] = flush = archiver.BeginFlush(hasFailed: false);
            }

            flush.Urge();
        }

        var lagging = spaces.FindAll(space => Lags(archive.TrackerOf(space.Name, space.Layout.Group)));
        lagging.ForEach(space => node.HostedSpaces.Find(space.Layout.Group)?.Sleep.BeginCheck());
        var name = Lags(archive.TrackerOf(Space.Default, group: null)) ? Space.Default : lagging.FirstOrDefault()?.Name;
        return name is null ? null : $"the last writes of space {name}";
    }

    private async Task WaitAsync(Func<string?> findMissing)
    {
        var steps = Steps;
        var advancedMs = archive.Time.NowMs;
        while (findMissing() is { } missing)
        {
            if (Steps is var now && now != steps)
            {
                steps = now;
                advancedMs = archive.Time.NowMs;
            }

            if (archive.Time.NowMs - advancedMs >= StallTimeoutMs || node.Fence.IsRaised)
            {
                throw new IOException($"the archive lacks {missing}");
            }

            await archive.Time.DelayAsync(PollMs, CancellationToken.None);
        }
    }
}
