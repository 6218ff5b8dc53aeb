using ActorCluster.Replication;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Scrubs the node's files, and repairs damage in the cheapest way that works: by rebuilding an event file, by a new snapshot of its own,
/// or from another member's snapshot. A node stops only if it cannot apply the log and no member has a good copy.
/// </summary>
internal sealed class SelfRepair(ClusterNode node, NodeFault fault, CancellationToken stopping)
{
    private const int FirstScrubAfterMs = 2000;
    private const int MinScrubPauseMs = 10_000;
    private const int MaxRetryPauseMs = 600_000;

    /// <summary>The other members may still repair their own damage.</summary>
    private const int HopelessForMs = 20_000;

    private readonly StateRefetch _refetch = new(node, stopping);
    private readonly StateRebuild _rebuild = new(node, stopping);
    private long _scrubAtMs = node.Log.NowMs + FirstScrubAfterMs;
    private long _retryPauseMs;
    private long? _hopelessSinceMs;

    private StateDamage Damage => node.View.Damage;

    public async Task RunOnceAsync()
    {
        if (Damage.Fatal is not null)
        {
            await RecoverAsync();
            return;
        }

        _rebuild.End();
        if (node.View.Counts is not null && (node.Log.NowMs >= _scrubAtMs || (Damage.IsSuspected && _retryPauseMs == 0)))
        {
            var began = node.Log.NowMs;
            _scrubAtMs = began + MinScrubPauseMs;
            await RepairAsync();
            node.Log.HasScrubbed = true;
            _retryPauseMs = Damage.Problem is null ? 0 : Math.Clamp(2 * _retryPauseMs, 1000, MaxRetryPauseMs);

            // A scrub runs for at most a tenth of the time.
            var now = node.Log.NowMs;
            _scrubAtMs = now + (_retryPauseMs > 0 ? _retryPauseMs : Math.Max(MinScrubPauseMs, 10 * (now - began)));
        }
    }

    private async Task RecoverAsync()
    {
        var isAlone = node.Members.Members.Count == 1;
        if (node.View.Member.LeaderRules is not null)
        {
            node.Log.RequestTransfer();
        }

        if (await _refetch.TryAsync() || await _rebuild.TryAsync() || !_refetch.IsHopeless)
        {
            _hopelessSinceMs = null;
        }
        else if (isAlone || node.Log.NowMs - (_hopelessSinceMs ??= node.Log.NowMs) > HopelessForMs)
        {
            fault.Report($"{Damage.Problem}, and no other member has a good copy: restore a backup", null, NodeFailureKind.Damaged);
        }
    }

    private async Task RepairAsync()
    {
        var bad = await ScrubAsync();
        if (!node.Settings.Repair.IsAutomatic)
        {
            return;
        }

        await EventFileRepair.RepairAsync(node, bad);
        Show(bad);
        var found = Damage.Problem;
        if (Damage.OfStore is not null || (bad.Count > 0 && !(await node.Log.SnapshotAsync() && await ScrubAsync() is [])))
        {
            await _refetch.TryAsync();
        }

        // The older of the two kept snapshots still refers to the damaged file.
        if (found is not null && Damage.Problem is null && await node.Log.SnapshotAsync())
        {
            node.Scope.Log.Warning("Repaired: {0}.", found);
        }
    }

    private async Task<List<BadFile>> ScrubAsync()
    {
        var bad = await new Scrub(node.Log.Snapshots, PaceAsync).RunAsync(node.View.Member.Snapshot);
        Damage.IsSuspected = false;
        Show(bad);
        return bad;
    }

    private void Show(List<BadFile> bad) => Damage.Found = bad is [var first, ..] ? $"{first.Path} is damaged or missing" : null;

    private Task PaceAsync(int bytes) => node.Log.DelayAsync(
        Damage is { IsSuspected: false, Problem: null } ? (int)(1000L * bytes / node.Settings.Repair.ScrubBytesPerSecond) : 0, stopping);
}
