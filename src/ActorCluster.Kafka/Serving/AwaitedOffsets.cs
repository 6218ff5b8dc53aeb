using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// Closes a connection whose producer has added a group to its transaction, but sends no offsets. librdkafka drops a broker that has left
/// the metadata, and all brokers after an outage, yet keeps waiting for the one that was the group's coordinator. It ignores the call's
/// timeout, and looks for another coordinator only when one of its connections changes. The transaction stays open.
/// </summary>
internal sealed class AwaitedOffsets(Cluster cluster, Action abort, CancellationToken closed)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>The entry that has added the group; 0 if no offsets are awaited.</summary>
    private long _index;

    public void Expect(string id, long index)
    {
        Volatile.Write(ref _index, index);
        WatchAsync(id, index).Observe("the wait for a transaction's offsets", cluster.Replica.System.Log);
    }

    public void Forget() => Volatile.Write(ref _index, 0);

    private async Task WatchAsync(string id, long index)
    {
        bool? areMissing = null;
        while (areMissing is null)
        {
            await Task.Delay(Patience, closed);
            areMissing = Volatile.Read(ref _index) == index ? await AreMissingAsync(id, index) : false;
        }

        if (areMissing.Value && Volatile.Read(ref _index) == index)
        {
            abort();
        }
    }

    /// <returns>Null while there is no leader. The producer could not find a coordinator then.</returns>
    private async Task<bool?> AreMissingAsync(string id, long index)
    {
        try
        {
            var (transaction, _) = await cluster.ReadAsync(new TransactionQuery(id), closed);
            return transaction?.OffsetsIndex < index;
        }
        catch (KafkaException refusal) when (refusal.IsTransient)
        {
            return null;
        }
    }
}
