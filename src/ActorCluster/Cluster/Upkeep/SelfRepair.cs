using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Scrubs the node's files, and repairs damage in the cheapest way that works: by rebuilding an event file, by a new snapshot of its own,
/// or from another member's snapshot. A node stops only if it cannot apply the log and no member has a good copy.
/// </summary>
internal sealed class SelfRepair(Replica replica, CancellationToken stopping)
{
    private const int FirstScrubAfterMs = 1000;
    private const int MinScrubPauseMs = 10_000;

    /// <summary>The other members may still repair their own damage.</summary>
    private const int HopelessForMs = 20_000;

    private static readonly Backoff Retry = Backoff.OfMilliseconds(1000, 600_000);

    private readonly StateRefetch _refetch = new(replica, stopping);
    private readonly StateRebuild _rebuild = new(replica, stopping);
    private readonly ChunkRepair _chunks = new(replica, stopping);
    private long _scrubAtMs = replica.Log.NowMs + FirstScrubAfterMs;
    private int _failedRepairs;
    private long? _hopelessSinceMs;

    private StateDamage Damage => replica.View.Damage;

    public async Task RunOnceAsync()
    {
        if (Damage.Fatal is not null)
        {
            await RecoverAsync();
            return;
        }

        _rebuild.End();
        if (replica.View.Counts is not null && (replica.Log.NowMs >= _scrubAtMs || (Damage.IsSuspected && _failedRepairs == 0)))
        {
            var began = replica.Log.NowMs;
            _scrubAtMs = began + MinScrubPauseMs;
            await RepairAsync();
            replica.Log.HasScrubbed = true;
            _failedRepairs = Damage.Problem is null ? 0 : _failedRepairs + 1;

            // A scrub runs for at most a tenth of the time.
            var now = replica.Log.NowMs;
            var pauseMs = Math.Max(MinScrubPauseMs, 10 * (now - began));
            _scrubAtMs = now + (_failedRepairs > 0 ? (long)Retry.After(_failedRepairs).TotalMilliseconds : pauseMs);
        }
    }

    private async Task RecoverAsync()
    {
        var isAlone = replica.Members.Members.Count == 1;
        if (replica.View.Member.LeaderRules is not null)
        {
            replica.Control.RequestTransfer();
        }

        if (await _refetch.TryAsync() || await _rebuild.TryAsync() || !_refetch.IsHopeless)
        {
            _hopelessSinceMs = null;
        }
        else if (isAlone || replica.Log.NowMs - (_hopelessSinceMs ??= replica.Log.NowMs) > HopelessForMs)
        {
            replica.Fault.Report(
                $"{Damage.Problem}, and no other member has a good copy: restore a backup", null, NodeFailureKind.Damaged);
        }
    }

    private async Task RepairAsync()
    {
        var bad = await ScrubAsync();
        if (!replica.Settings.Repair.IsAutomatic)
        {
            return;
        }

        await EventFileRepair.RepairAsync(replica, bad);
        await _chunks.RepairAsync(bad);
        Show(bad);
        var found = Damage.Problem;
        if (Damage.OfStore is not null || (bad.Count > 0 && !(await replica.Maintenance.SnapshotAsync() && await ScrubAsync() is [])))
        {
            await _refetch.TryAsync();
        }

        // The older of the two kept snapshots still refers to the damaged file.
        if (found is not null && Damage.Problem is null && await replica.Maintenance.SnapshotAsync())
        {
            replica.Scope.Log.Warning("Repaired: {0}.", found);
        }

        if (Damage.Problem is null)
        {
            await new JournalScrub(replica, PaceAsync).RunAsync();
        }
    }

    private async Task<List<BadFile>> ScrubAsync()
    {
        var bad = await new Scrub(replica.Log.Snapshots, PaceAsync).RunAsync(replica.View.Member.Snapshot);
        Damage.IsSuspected = false;
        Show(bad);
        return bad;
    }

    private void Show(List<BadFile> bad) => Damage.Found = bad is [var first, ..] ? $"{first.Path} is damaged or missing" : null;

    private Task PaceAsync(int bytes) => replica.Log.DelayAsync(
        Damage is { IsSuspected: false, Problem: null } ? (int)(1000L * bytes / replica.Settings.Repair.ScrubBytesPerSecond) : 0, stopping);
}
