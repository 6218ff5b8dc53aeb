using ActorCluster.Settings;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>Scrubs a replica's files at the configured rate, or at full speed while there may be damage.</summary>
internal sealed class PacedScrub(ISnapshotFolder folder, JournalScrub journal, NodeView view, RepairSettings settings, TimeProvider time)
{
    public async Task<List<BadFile>> ScrubAsync(CancellationToken stopping)
    {
        var bad = await new Scrub(folder, bytes => PaceAsync(bytes, stopping)).RunAsync(view.Member.Snapshot);
        view.Damage.IsSuspected = false;
        Show(bad);
        return bad;
    }

    public void Show(List<BadFile> bad) => view.Damage.Found = bad is [var first, ..] ? $"{first.Path} is damaged or missing" : null;

    public Task ScrubJournalAsync(CancellationToken stopping) => journal.RunAsync(bytes => PaceAsync(bytes, stopping));

    private Task PaceAsync(int bytes, CancellationToken stopping) => time.DelayAsync(
        view.Damage is { IsSuspected: false, Problem: null } ? (int)(1000L * bytes / settings.ScrubBytesPerSecond) : 0, stopping);
}
