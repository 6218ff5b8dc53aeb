using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Succession;
using ActorCluster.Archive.Writing;
using Akka.Event;

namespace ActorCluster.Archive;

/// <summary>Archives a node's latest writes before an orderly stop, because no other node may be left to do it.</summary>
/// <param name="archive">The node's archive.</param>
/// <param name="running">Returns the archivers of the replicas that run.</param>
/// <param name="watch">Knows whether a restore would choose this cluster.</param>
/// <param name="demotion">Knows whether the cluster has ended.</param>
/// <param name="log">The node's log.</param>
internal sealed class FinalUpload(
    NodeArchive archive, Func<IEnumerable<SpaceArchiver>> running, ProductionWatch watch, Demotion demotion, ILoggingAdapter log)
{
    private const int PollMs = 50;
    private const int ReportEveryMs = 5000;
    private const int MaxNamed = 5;

    /// <summary>How long a leader waits for an upload that does not advance.</summary>
    private const int StallTimeoutMs = 10_000;

    /// <summary>For a follower, which waits only so that its leader keeps a majority, and for the attempt after a failed one.</summary>
    private const int ShortStallTimeoutMs = 2000;

    private HashSet<ProgressTracker> _failed = [];

    /// <summary>What the last run could not archive; null if nothing.</summary>
    public string? Failure { get; private set; }

    private bool IsClaimDecided => watch.Standing is not (ClusterStanding.Unread or ClusterStanding.Pending);

    /// <summary>Reports the writes that were accepted too late for the cluster's successor. The later stop then fails.</summary>
    /// <param name="hasHandedOver">Whether the archive has all acknowledged writes. Any later entries are the node's own upkeep.</param>
    public void NoteEnd(bool hasHandedOver)
    {
        if (hasHandedOver)
        {
            log.Warning("This instance has handed all its writes to its successor. It refuses writes from now on, and can be stopped.");
            return;
        }

        var missing = running().Select(archiver => archiver.Unarchived).OfType<string>().ToList();
        if (missing.Count == 0 && !watch.HasTakeover)
        {
            log.Warning("A restore or a promotion has ended this cluster. It refuses writes from now on.");
            return;
        }

        Failure = $"its successor may lack {(missing.Count > 0 ? $"the last writes of {Join(missing)}" : "all its writes")}";
        log.Error("A restore or a promotion has ended this cluster, and {0}. They are still in the data directory.", Failure);
    }

    /// <summary>Ends the orderly stop of a node that restores itself, after its last run.</summary>
    public async Task ReleaseAsync(NodeHandover handover)
    {
        if (Failure is null && !demotion.HasHappened && await handover.StopAsync() is { } missing)
        {
            Failure = missing;
        }
    }

    /// <summary>Waits for the entries that are applied now, for as long as the uploads advance.</summary>
    public async Task RunAsync()
    {
        // Uploads into an emptied archive succeed, and are of no use.
        await Task.WhenAny(watch.CheckNowAsync(), archive.Time.DelayAsync(ShortStallTimeoutMs, CancellationToken.None));
        if (demotion.HasHappened)
        {
            return;
        }

        var flushes = running().DistinctBy(each => each.Tracker)
            .ToDictionary(each => each.Tracker, each => each.BeginFlush(_failed.Contains(each.Tracker)));
        var mustClaim = watch.IsResponsible && (watch.Standing == ClusterStanding.Pending || watch.HasTakeover);
        await WaitAsync([.. flushes.Values], mustClaim);
        _failed = [.. flushes.Where(each => each.Value.HasFailed).Select(each => each.Key)];

        var missing = archive.Hosted().Select(each => MissingIn(each.Space, each.Tracker, flushes)).OfType<string>().ToList();
        if (demotion.HasHappened)
        {
            return;
        }

        var earlier = Failure;
        Failure = missing.Count > 0 ? $"the archive lacks the last writes of {Join(missing)}"
            : mustClaim && !IsClaimDecided ? "this cluster has not become the archive's production, so a restore would lack all its writes"
            : null;
        if (Failure is not null && Failure != earlier)
        {
            log.Error("At this stop, {0}. Keep the data directory, and start the node again when its store works.", Failure);
        }
        else if (Failure is null && earlier is not null)
        {
            log.Warning("The archive has the last writes after all.");
        }
    }

    private static string Join(List<string> missing) =>
        string.Join(", ", missing.Take(MaxNamed)) + (missing.Count > MaxNamed ? $", and {missing.Count - MaxNamed} more spaces" : "");

    /// <summary>Changes while uploads advance. Later entries do not count, or a busy space would hide a stuck one for ever.</summary>
    private long StepsOf(List<Flush> flushes) =>
        archive.Hosted().Sum(each => each.Tracker.Progress.StoredChunks) - flushes.Sum(flush => flush.MissingEntries);

    private async Task WaitAsync(List<Flush> flushes, bool mustClaim)
    {
        var isResponsible = mustClaim || flushes.Exists(flush => flush.IsResponsible);
        var timeoutMs = isResponsible && Failure is null ? StallTimeoutMs : ShortStallTimeoutMs;
        var advancedMs = archive.Time.NowMs;
        var reportedMs = advancedMs;
        var steps = StepsOf(flushes);
        while (!demotion.HasHappened && archive.Time.NowMs - advancedMs < timeoutMs)
        {
            var open = flushes.FindAll(flush => !flush.IsDone && flush.CanAdvance);
            if (open.Count == 0 && (!mustClaim || IsClaimDecided))
            {
                return;
            }

            open.ForEach(flush => flush.Urge());
            if (open.Count == 0)
            {
                watch.Wake();
            }

            await archive.Time.DelayAsync(PollMs, CancellationToken.None);
            if (StepsOf(flushes) is var now && now != steps)
            {
                steps = now;
                advancedMs = archive.Time.NowMs;
            }

            if (archive.Time.NowMs - reportedMs >= ReportEveryMs)
            {
                reportedMs = archive.Time.NowMs;
                log.Warning("The stop waits for the archive, which still lacks {0} entries.", open.Sum(flush => flush.MissingEntries));
            }
        }
    }

    /// <summary>A sleeping space has no flush. It sleeps with a backlog only during an outage.</summary>
    private string? MissingIn(string space, ProgressTracker tracker, Dictionary<ProgressTracker, Flush> flushes)
    {
        var first = tracker.Progress.Restorable + 1;
        if (!flushes.TryGetValue(tracker, out var flush))
        {
            return archive.IsLate(tracker) ? $"space {space} (from entry {first})" : null;
        }

        return flush.HasFailed ? $"space {space} (entries {first} to {flush.Through})" : null;
    }
}
