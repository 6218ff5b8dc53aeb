using ActorCluster.Client.Values;

namespace ActorCluster.Upkeep;

/// <summary>Decides when a replica's files are scrubbed and repaired, and when its state must be recovered.</summary>
internal sealed class SelfRepair(NodeView view, FileRepair files, StateRecovery recovery, TimeProvider time)
{
    private const int FirstScrubAfterMs = 2000;
    private const int MinScrubPauseMs = 10_000;

    private static readonly Backoff Retry = Backoff.OfMilliseconds(1000, 600_000);

    private long _scrubAtMs = time.NowMs + FirstScrubAfterMs;
    private int _failedRepairs;

    /// <summary>Whether the files were checked since this replica's start.</summary>
    public bool HasScrubbed { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private StateDamage Damage => view.Damage;

    public async Task RunOnceAsync(CancellationToken stopping)
    {
        if (Damage.Fatal is not null)
        {
            await recovery.RecoverAsync(stopping);
            return;
        }

        recovery.End();
        if (view.Counts is not null && (time.NowMs >= _scrubAtMs || (Damage.IsSuspected && _failedRepairs == 0)))
        {
            var began = time.NowMs;
            _scrubAtMs = began + MinScrubPauseMs;
            await files.RepairAsync(stopping);
            HasScrubbed = true;
            _failedRepairs = Damage.Problem is null ? 0 : _failedRepairs + 1;

            // A scrub runs for at most a tenth of the time.
            var now = time.NowMs;
            var pauseMs = Math.Max(MinScrubPauseMs, 10 * (now - began));
            _scrubAtMs = now + (_failedRepairs > 0 ? (long)Retry.After(_failedRepairs).TotalMilliseconds : pauseMs);
        }
    }
}
