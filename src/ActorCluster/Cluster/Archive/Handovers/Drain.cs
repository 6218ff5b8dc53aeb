using ActorCluster.Admission;
using ActorCluster.Archive.Succession;
using ActorCluster.Archive.Writing;
using ActorCluster.Core.Spaces;
using ActorCluster.Replication.Requests;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;

namespace ActorCluster.Archive.Handovers;

/// <summary>Stops the writes of a cluster of one, and archives every write that it has acknowledged, in all its spaces.</summary>
/// <param name="archive">The node's archive.</param>
/// <param name="watch">Knows whether the cluster is production yet.</param>
/// <param name="fence">Refuses the node's writes.</param>
/// <param name="plan">Lists the spaces.</param>
/// <param name="hosted">Wakes a sleeping space.</param>
/// <param name="running">Returns the replicas that run.</param>
/// <param name="flushAudit">Writes the audit records that still wait.</param>
internal sealed class Drain(
    NodeArchive archive, ProductionWatch watch, WriteFence fence, PlanView plan, Func<HostedSpaces> hosted,
    Func<IEnumerable<DrainedReplica>> running, Func<Task> flushAudit)
{
    private const int PollMs = 20;
    private const int CheckTimeoutMs = 2000;

    /// <summary>How long it waits for an upload that does not advance.</summary>
    private const int StallTimeoutMs = 10_000;

    /// <summary>Raised when the work of all spaces must pause or resume.</summary>
    public event Action? HoldChanged;

    /// <summary>Changes while uploads advance.</summary>
    private long Steps => archive.Hosted().Sum(each => each.Tracker.Progress.StoredChunks + each.Tracker.Progress.Restorable
        + each.Tracker.Progress.Archived);

    /// <summary>Refuses or allows writes, and pauses or resumes the work of all spaces with that.</summary>
    /// <returns>Whether that is a change.</returns>
    public bool SetHeld(bool isHeld)
    {
        var isChange = fence.SetHeld(isHeld);
        if (isChange)
        {
            HoldChanged?.Invoke();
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
        await flushAudit();

        SetHeld(true);
        await WaitAsync(() => fence.HasPasses || running().Any(each => each.Requests.Count > 0) ? "the writes in flight" : null);
        await Task.WhenAll(running().Select(CatchUpAsync));

        var root = running().FirstOrDefault(each => each.IsDefault) ?? throw new IOException("the default space has stopped");
        var bases = root.Archiver!.Bases;
        var saving = bases.SaveSideDataAsync();
        await WaitAsync(() => saving.IsCompleted ? null : "registers and shared data");
        if (!await saving)
        {
            throw new IOException("the archive lacks registers and shared data");
        }

        var current = await plan.ReadAsync(Consistency.Linearizable, CancellationToken.None);
        var spaces = current.Spaces.Where(space => plan.IsServed(space.Layout)).ToList();
        Dictionary<SpaceArchiver, Flush> flushes = [];
        await WaitAsync(() => UrgeUploads(spaces, flushes));
    }

    /// <summary>A new space, and one that has slept since the node's start, have no progress yet.</summary>
    private static bool Lags(ProgressTracker tracker) => tracker.IsBehind || tracker.Progress.Restorable == 0;

    /// <summary>A replica responds just before it publishes its applied index.</summary>
    private async Task CatchUpAsync(DrainedReplica replica)
    {
        try
        {
            var read = await replica.Requests.ReadAsync(new ReadRequest(null, Consistency.Local), CancellationToken.None);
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
        foreach (var archiver in running().Select(each => each.Archiver).OfType<SpaceArchiver>().Where(each => Lags(each.Tracker)))
        {
            if (!flushes.TryGetValue(archiver, out var flush))
            {
                flushes[archiver] = flush = archiver.BeginFlush(hasFailed: false);
            }

            flush.Urge();
        }

        var lagging = spaces.FindAll(space => Lags(archive.TrackerOf(space.Name, space.Layout.Group)));
        lagging.ForEach(space => hosted().Find(space.Layout.Group)?.Sleep.BeginCheck());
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

            if (archive.Time.NowMs - advancedMs >= StallTimeoutMs || fence.IsRaised)
            {
                throw new IOException($"the archive lacks {missing}");
            }

            await archive.Time.DelayAsync(PollMs, CancellationToken.None);
        }
    }
}
