using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Deduplication;

/// <summary>
/// Recognizes an event that a restore has lost, and that was then published again with another offset and time. An event with a message ID
/// has a second row for that. The row uses the released columns, so the table needs no migration:
/// <code>
/// Consumer        Offset                       PublishedAtUnixMs
/// orders/billing  7                            1767225600000
/// orders/billing  -5203… (a hash of the ID)    7
/// </code>
/// A publisher may use an ID again after the duplicate window. So an event is a repeat only if its topic has lost the earlier one.
/// </summary>
internal sealed class MessageRecords(Func<IActorCluster> cluster, TimeSpan keepFor, TimeProvider time)
{
    /// <summary>Removes the ID's earlier row. Call it in the event's transaction, and insert the new row there.</summary>
    /// <returns>No row for an event without an ID.</returns>
    public async Task<(InboxRow[] Rows, bool IsRepeat)> ReplaceAsync(DbContext db, InboxEvent received, CancellationToken cancellation)
    {
        if (received.Message is not { } message)
        {
            return ([], false);
        }

        var consumer = received.KeyFor(received.Group).Consumer;
        var hash = InboxKey.HashOf($"{consumer}\0{message.Type}\0{message.Key}\0{message.Id}");
        var rows = db.Rows<InboxRow>().Where(row => row.Consumer == consumer && row.Offset == hash);
        var earlier = await rows.Select(row => new { Offset = row.PublishedAtUnixMs, row.HandledAtUnixMs })
            .FirstOrDefaultAsync(cancellation).ConfigureAwait(false);
        var isRepeat = false;
        if (earlier is not null)
        {
            // The cleaner can delete an old event's two rows in either order.
            var isKept = time.GetUtcNow().ToUnixTimeMilliseconds() - earlier.HandledAtUnixMs < keepFor.TotalMilliseconds;
            isRepeat = isKept && await WasLostAsync(received, earlier.Offset, cancellation).ConfigureAwait(false);
            await rows.ExecuteDeleteAsync(cancellation).ConfigureAwait(false);
        }

        return ([new() { Consumer = consumer, Offset = hash, PublishedAtUnixMs = received.Offset }], isRepeat);
    }

    /// <summary>False if that is unknown, because retention or an erasure has removed the event at the earlier offset.</summary>
    private async Task<bool> WasLostAsync(InboxEvent received, long earlierOffset, CancellationToken cancellation)
    {
        if (earlierOffset == received.Offset)
        {
            return true; // The event has no row under its offset and time, so the earlier one had another time.
        }

        var topics = (received.Space is { } space ? cluster().InSpace(space) : cluster()).Topics;
        var topic = await topics.GetAsync(received.Topic, cancellation).ConfigureAwait(false);
        if (topic is null || earlierOffset < topic.FirstOffset)
        {
            return false;
        }

        if (earlierOffset > topic.LastOffset)
        {
            return true;
        }

        var events = topics.ReadAsync(received.Topic, TopicStart.Offset(earlierOffset), cancellationToken: cancellation);
        await foreach (var next in events.ConfigureAwait(false))
        {
            return next.Offset == earlierOffset && MessageName.Of(next.MessageId, next.Type, next.Key) != received.Message;
        }

        return false;
    }
}
