using ActorCluster.Core.Sagas;
using ActorCluster.Core.Spaces;
using ActorCluster.Upkeep;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Finds the work that keeps a running replica from sleeping.</summary>
internal sealed class PendingWork(
    IReplica log, NodeView view, Task whenServing, LogMaintenance maintenance, JournalHold hold, UpkeepBacklog upkeep, long keepEndedMs)
{
    /// <summary>Waking replays the entries after the last snapshot.</summary>
    private const int MaxReplayedEntries = 1000;

    /// <summary>A sleeping replica releases no entries, even if the disk fills.</summary>
    private const long MaxSleepingHoldBytes = 4 << 20;

    public UpkeepBacklog Upkeep => upkeep;

    /// <summary>Null without an archive.</summary>
    public IArchiveBacklog? Archive { get; init; }

    public bool IsBusy =>
        !whenServing.IsCompletedSuccessfully || view.LeaseDeadlines.Count > 0 || view.Damage.Problem is not null
        || hold.Held?.Bytes > MaxSleepingHoldBytes
        || view.Counts is not { } counts || counts.SagasOf(SagaStatus.Running) + counts.SagasOf(SagaStatus.Compensating) > 0;

    /// <summary>Null until the replica serves.</summary>
    public async Task<SpaceActivity?> ReadActivityAsync() => whenServing.IsCompletedSuccessfully
        ? (SpaceActivity)(await log.ReadAsync(new SpaceActivityQuery(keepEndedMs), Consistency.Local, CancellationToken.None)).Result!
        : null;

    /// <summary>Returns whether the next start would be quick; otherwise asks for a snapshot.</summary>
    public bool PrepareQuickStart()
    {
        var applied = view.Machine.Applied.Index;
        if (applied - view.Member.Snapshot <= MaxReplayedEntries || view.HasSnapshotFailed)
        {
            return true;
        }

        maintenance.RequestSnapshot(applied);
        return false;
    }
}
