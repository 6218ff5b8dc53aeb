using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Kafka.Protocol;
using Akka.Event;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// Closes a connection whose producer has added a group to its transaction, but sends no offsets. librdkafka drops a broker that has left
/// the metadata, and all brokers after an outage, yet keeps waiting for the one that was the group's coordinator. It ignores the call's
/// timeout, and looks for another coordinator only when one of its connections changes. The transaction stays open.
/// </summary>
internal sealed class AwaitedOffsets(KafkaLog log, ILoggingAdapter logger, Action abort, CancellationToken closed)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    /// <summary>Null if no offsets are awaited.</summary>
    private volatile Transaction? _awaited;

    public void Expect(Transaction transaction)
    {
        _awaited = transaction;
        WatchAsync(transaction).Observe("the wait for a transaction's offsets", logger);
    }

    /// <summary>A producer looks for its coordinator. It may have lost the connection on which it added the group.</summary>
    public async Task ResumeAsync(string id)
    {
        if (await log.ReadAsync(new SendingOffsetsQuery(id), Consistency.Local, closed) is { } transaction)
        {
            Expect(transaction);
        }
    }

    public void Forget() => _awaited = null;

    private async Task WatchAsync(Transaction seen)
    {
        bool? isStalled = null;
        while (isStalled is null)
        {
            await Task.Delay(Patience, closed);
            isStalled = ReferenceEquals(_awaited, seen) ? await IsStalledAsync(seen) : false;
        }

        if (isStalled.Value && ReferenceEquals(_awaited, seen))
        {
            abort();
        }
    }

    /// <returns>Null while there is no leader. The producer could not find a coordinator then.</returns>
    private async Task<bool?> IsStalledAsync(Transaction seen)
    {
        try
        {
            return await log.ReadAsync(new SendingOffsetsQuery(seen.Id), closed) is { } now
                && (now.HasTimedOut || (now.SinceUnixMs, now.OffsetsIndex) == (seen.SinceUnixMs, seen.OffsetsIndex));
        }
        catch (KafkaException refusal) when (refusal.IsTransient)
        {
            return null;
        }
    }
}
