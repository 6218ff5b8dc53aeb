using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// One relay's view of the topic whose last event is an outbox's <see cref="BatchMarker"/>. A key would serve as well, but the cluster
/// keeps every version of a key until the whole store is compacted.
/// </summary>
internal sealed class MarkerTopic(IActorCluster cluster, Guid outbox)
{
    public const string Prefix = "actorcluster.outbox.";

    private readonly string _topic = $"{Prefix}{outbox:N}";

    /// <summary>The last offset that this relay has read or written.</summary>
    public long Offset { get; private set; }

    /// <summary>Moves to the topic's end, and returns the marker there; null before the first batch.</summary>
    public async Task<BatchMarker?> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var events = cluster.Topics.ReadAsync(_topic, TopicStart.Last, cancellationToken: cancellation);
            if (await events.LastOrDefaultAsync(cancellation) is { } last)
            {
                Offset = last.Offset;
                return BatchMarker.Parse(last.Data);
            }

            // An operator's retention limit can empty the topic, which then keeps its last offset.
            if (await cluster.Topics.GetAsync(_topic, cancellation) is var summary && summary is not { Events: > 0 })
            {
                Offset = summary?.LastOffset ?? 0;
                return null;
            }
        }
    }

    /// <summary>Limits the topic to its last event, if the user may manage topics.</summary>
    public async Task LimitAsync(ILogger log, CancellationToken cancellation)
    {
        try
        {
            await cluster.Topics.UpdateAsync(_topic, new() { MaxEvents = 1 }, cancellation);
        }
        catch (ActorClusterException denied) when (denied.Code == ErrorCodes.PermissionDenied)
        {
            log.LogWarning("The outbox's topic grows until root runs: actorcluster topic update {Topic} --max-events 1", _topic);
        }
    }

    /// <summary>Commits the rows together with their marker. Throws a conflict if another relay has written since the last call.</summary>
    public async Task<BatchMarker> SendAsync(IReadOnlyList<OutboxRow> batch, CancellationToken cancellation)
    {
        var marker = BatchMarker.Of(batch);
        var marking = new EventBatch(_topic, [new NewEvent("batch", "", marker.ToBytes())], ExpectedLastOffset: Offset);
        var result = await cluster.CommitAsync(OutboxMessages.CommitOf(batch).Publish(marking), cancellation);

        // A repeat means that another relay has sent the same rows. Its offset is unknown, so the next batch gets a conflict.
        Offset = result.IsRepeat ? Offset : result.Batches[^1].LastOffset;
        return marker;
    }
}
