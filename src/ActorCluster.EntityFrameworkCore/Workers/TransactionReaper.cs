using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>
/// Ends the open transactions of the service's instances that have been silent for their timeout. Its failures are only logged, because a
/// blocked table or handler reports its own stall.
/// </summary>
internal sealed class TransactionReaper(Database database, InstanceReporter reporter, TimeProvider time, ILoggerFactory loggers)
    : Worker($"ending of silent instances' transactions in {database.Name}", database, time, loggers)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    protected override bool NeedsDatabase => false;

    protected override async Task WorkAsync(CancellationToken stop)
    {
        var expired = reporter.ExpiredInstances;
        if (expired.Count > 0 && await Database.UseAsync(db => TransactionMarks.EndAsync(db, expired, stop)) is > 0 and var count)
        {
            Log.LogWarning("Ended {Count} open transactions of the silent instances {Instances}", count, string.Join(", ", expired));
        }

        Succeeded();
        await Task.Delay(Interval, PollingTime, stop);
    }
}
