using ActorCluster.Background;
using ActorCluster.Core.Audit;
using ActorCluster.Machine;

namespace ActorCluster.Audit;

/// <summary>Removes the audit records that are older than the retention.</summary>
internal sealed class AuditExpiry(IReplica log, TimeSpan retention, TimeProvider time)
{
    /// <summary>A space may be awake only briefly.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    public BackgroundTask Declaration => new("the expiry of audit records", TaskRole.Leader, RunAsync) { First = Within(FirstPause) };

    private NextRun Within(TimeSpan pause) => NextRun.After(retention < pause ? retention : pause);

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        var beforeUnixMs = (now - retention).ToUnixTimeMilliseconds();
        var oldest = (OldestAudit)(await log.ReadAsync(new OldestAuditQuery(), Consistency.Local, cancellation)).Result!;
        if (oldest.AtUnixMs is null || oldest.AtUnixMs >= beforeUnixMs)
        {
            return Within(Interval);
        }

        (await log.ExecuteAsync(CommandBytes.Of(now, WireOperations.Of(new ExpireAudit(beforeUnixMs))), cancellation)).EnsureSuccess();
        return NextRun.Now;
    }
}
