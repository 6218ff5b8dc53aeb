using ActorCluster.Core.Raft;
using ActorCluster.Core.Repair;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>Finds the bad files of one state, and replaces their unreadable batches with other members' copies.</summary>
internal sealed class FileRepair(ISnapshotFolder folder, EventFileRepair eventFiles, ChunkRepair chunks, LossSurvey losses)
{
    private List<BadFile> _bad = [];

    /// <returns>The damage; null if there is none.</returns>
    public async Task<string?> ScrubAsync(LogIndex snapshot, Func<int, Task> pace)
    {
        _bad = await new Scrub(folder, pace).RunAsync(snapshot);
        await losses.UpdateAsync(_bad);
        return _bad is [var first, ..] ? $"{first.Path} is damaged or missing" : null;
    }

    /// <summary>Works on the files that the last scrub has found.</summary>
    public async Task<StepOutcome> FetchAsync(CancellationToken stopping)
    {
        var before = _bad.Count;
        await eventFiles.RepairAsync(_bad);
        _bad = [.. _bad.Except(await chunks.RepairAsync(_bad, stopping))];
        return _bad.Count == 0 ? StepOutcome.Done
            : _bad.Count < before ? StepOutcome.Partial
            : _bad.TrueForAll(file => file.Listed is { StoreName: null }) ? StepOutcome.NoGoodCopy
            : StepOutcome.Failed;
    }
}
