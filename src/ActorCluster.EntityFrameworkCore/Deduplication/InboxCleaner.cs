using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Deduplication;

/// <summary>
/// Deletes inbox rows that are old and that their group has passed. Age alone is not enough: after a long outage, the group still delivers
/// an event whose acknowledgement was lost. The position alone is not enough either: a paused handler may still hold the event.
/// </summary>
internal sealed class InboxCleaner(Database database, IActorCluster cluster, TimeSpan keepFor, TimeProvider time, ILoggerFactory loggers)
    : Worker($"inbox of {database.Name}", database, time, loggers)
{
    /// <summary>Short statements keep handlers from waiting for locks.</summary>
    private const int RowsPerDelete = 1000;

    /// <summary>The cleaner samples the rows of message IDs until fewer than one in this many is old.</summary>
    private const int RowsPerOldRow = 8;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    private long CutoffUnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds() - (long)keepFor.TotalMilliseconds;

    public override (PartKind Kind, string Name)? Part => (PartKind.Inbox, Database.Name);

    protected override async Task WorkAsync(CancellationToken stop)
    {
        for (var consumer = ""; await NextConsumerAsync(consumer, stop) is { } next; consumer = next)
        {
            for (var hasMore = true; hasMore;)
            {
                hasMore = await Database.UseAsync(db => DeleteOldestAsync(db, next, stop));
            }

            await Database.UseAsync(db => DeleteOldMessageRowsAsync(db, next, stop));
        }

        Succeeded();
        await Task.Delay(keepFor < MaxInterval ? keepFor : MaxInterval, PollingTime, stop);
    }

    /// <summary>One index seek for each consumer, where DISTINCT would read every row.</summary>
    private Task<string?> NextConsumerAsync(string after, CancellationToken stop) => Database.UseAsync(db => db.Rows<InboxRow>()
        .Select(row => row.Consumer).Where(name => string.Compare(name, after) > 0).OrderBy(name => name).FirstOrDefaultAsync(stop));

    /// <summary>If the collation ignores case, the name matches the rows of several groups. All of them must have passed a row.</summary>
    /// <returns>Whether any row was deleted.</returns>
    private async Task<bool> DeleteOldestAsync(DbContext db, string consumer, CancellationToken stop)
    {
        var rows = db.Rows<InboxRow>().Where(row => row.Consumer == consumer && row.Offset >= 0);
        var cutoffUnixMs = CutoffUnixMs;

        // Asking about rows that are too young would keep an idle space awake.
        var oldest = rows.OrderBy(row => row.Offset).Take(RowsPerDelete).Where(row => row.HandledAtUnixMs < cutoffUnixMs);
        if (await oldest.MaxAsync(row => (long?)row.Offset, stop) is not { } upTo)
        {
            return false;
        }

        foreach (var name in (await rows.Where(row => row.Offset <= upTo).Select(row => row.Consumer).ToListAsync(stop)).Distinct())
        {
            upTo = Math.Min(upTo, await PositionOfAsync(name.TrimEnd(), stop));
        }

        return await rows.Where(row => row.Offset <= upTo && row.HandledAtUnixMs < cutoffUnixMs).ExecuteDeleteAsync(stop) > 0;
    }

    /// <summary>
    /// The rows of <see cref="MessageRecords"/> are ordered by a hash, so any range of them is a fair sample. Finding all old rows in each
    /// run would read the whole table.
    /// </summary>
    /// <returns>How many rows were deleted.</returns>
    private async Task<int> DeleteOldMessageRowsAsync(DbContext db, string consumer, CancellationToken stop)
    {
        var cutoffUnixMs = CutoffUnixMs;
        var total = 0;
        for (var sample = 0; ; sample++)
        {
            var first = sample == 0 ? long.MinValue : Random.Shared.NextInt64(long.MinValue, 0);
            var rows = db.Rows<InboxRow>().Where(row => row.Consumer == consumer && row.Offset >= first && row.Offset < 0);
            var hashes = await rows.OrderBy(row => row.Offset).Select(row => row.Offset).Take(RowsPerDelete).ToListAsync(stop);
            if (hashes is not [.., var last])
            {
                return total;
            }

            var deleted = await rows.Where(row => row.Offset <= last && row.HandledAtUnixMs < cutoffUnixMs).ExecuteDeleteAsync(stop);
            total += deleted;

            // The first sample holds all rows of a small table. In a large one, each run cleans that range, so it says nothing of the rest.
            var isDone = sample == 0 ? hashes.Count < RowsPerDelete : deleted * RowsPerOldRow < hashes.Count;
            if (isDone)
            {
                return total;
            }
        }
    }

    private async Task<long> PositionOfAsync(string consumer, CancellationToken stop)
    {
        var (topic, group, space) = ConsumerName.Parse(consumer);
        try
        {
            var topics = (space is null ? cluster : cluster.InSpace(space)).Topics;
            return (await topics.GetGroupAsync(topic, group, stop))?.Position ?? long.MaxValue;
        }
        catch (ActorClusterException deleted) when (space is not null && deleted.Code == ErrorCodes.Invalid)
        {
            return long.MaxValue;
        }
        catch (ActorClusterException failure) when (space is not null)
        {
            Log.LogWarning("The {Worker} keeps the old rows of space {Space} for now: {Reason}", Name, space, failure.Message);
            return 0;
        }
    }
}
