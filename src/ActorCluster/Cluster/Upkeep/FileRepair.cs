using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Repairs the files of a working state in the cheapest way: by rebuilding an event file, by a new snapshot of its own, or from another
/// member's snapshot.
/// </summary>
internal sealed class FileRepair(
    PacedScrub scrub,
    EventFileRepair eventFiles,
    ChunkRepair chunks,
    StateRefetch refetch,
    LogMaintenance maintenance,
    StateDamage damage,
    ILoggingAdapter logger)
{
    public async Task RepairAsync(CancellationToken stopping)
    {
        var bad = await scrub.ScrubAsync(stopping);
        if (!damage.IsRepairable)
        {
            return;
        }

        await eventFiles.RepairAsync(bad);
        await chunks.RepairAsync(bad, stopping);
        scrub.Show(bad);
        var found = damage.Problem;
        if (damage.OfStore is not null || (bad.Count > 0 && !(await maintenance.SnapshotAsync() && await scrub.ScrubAsync(stopping) is [])))
        {
            await refetch.TryAsync(stopping);
        }

        // The older of the two kept snapshots still refers to the damaged file.
        if (found is not null && damage.Problem is null && await maintenance.SnapshotAsync())
        {
            logger.Warning("Repaired: {0}.", found);
        }

        if (damage.Problem is null)
        {
            await scrub.ScrubJournalAsync(stopping);
        }
    }
}
