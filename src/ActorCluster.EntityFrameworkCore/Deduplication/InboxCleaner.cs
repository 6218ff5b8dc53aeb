using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Deduplication;

/// <summary>
/// Deletes inbox rows that are old and that their group has passed. Age alone is not enough: after a long outage, the group still delivers
/// an event whose acknowledgement was lost. The position alone is not enough either: a paused handler may still hold the event.
/// </summary>
internal sealed class InboxCleaner(Database database, ITopicsClient topics, TimeSpan keepFor, TimeProvider time, ILoggerFactory loggers)
    : Worker($"inbox of {database.Name}", database, loggers)
{
    /// <summary>Short statements keep handlers from waiting for locks.</summary>
    private const int RowsPerDelete = 1000;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    protected override async Task WorkAsync(CancellationToken stop)
    {
        for (var consumer = ""; await NextConsumerAsync(consumer, stop) is { } next; consumer = next)
        {
            var (topic, group) = ConsumerName.Parse(next);
            var position = (await topics.GetGroupAsync(topic, group, stop))?.Position ?? long.MaxValue;
            await Database.UseAsync(db => DeleteAsync(db, next, position, stop));
        }

        Succeeded();
        await Task.Delay(keepFor < MaxInterval ? keepFor : MaxInterval, stop);
    }

    /// <summary>One index seek for each consumer, where DISTINCT would read every row.</summary>
    private Task<string?> NextConsumerAsync(string after, CancellationToken stop) => Database.UseAsync(db => db.Set<InboxRow>()
        .Select(row => row.Consumer).Where(name => string.Compare(name, after) > 0).OrderBy(name => name).FirstOrDefaultAsync(stop));

    private async Task<long> DeleteAsync(DbContext db, string consumer, long position, CancellationToken stop)
    {
        var cutoffUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() - (long)keepFor.TotalMilliseconds;
        var passed = db.Set<InboxRow>().Where(row => row.Consumer == consumer && row.Offset <= position);
        var total = 0L;
        while (await passed.OrderBy(row => row.Offset).Take(RowsPerDelete).MaxAsync(row => (long?)row.Offset, stop) is { } upTo)
        {
            var deleted = await passed.Where(row => row.Offset <= upTo && row.HandledAtUnixMs < cutoffUnixMs).ExecuteDeleteAsync(stop);
            if (deleted == 0)
            {
                break;
            }

            total += deleted;
        }

        return total;
    }
}
