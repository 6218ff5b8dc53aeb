using ActorCluster.Client;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Tests.Harness;

/// <summary>Writes streams without a decision, as another program can. A test sets its data up this way, also with bad events.</summary>
internal static class UncheckedAppends
{
    public static async Task<PublishedBatch> AppendUncheckedAsync(
        this IActorCluster cluster, string topic, string key, long? expectedVersion, IEnumerable<object> events,
        CancellationToken cancellationToken = default) =>
        (await cluster.Topics.PublishAllAsync([BatchOf(topic, key, expectedVersion, events)], cancellationToken))[0];

    public static AtomicCommit AppendUnchecked(
        this AtomicCommit commit, string topic, string key, long? expectedVersion, params object[] events) =>
        commit.Publish(BatchOf(topic, key, expectedVersion, events));

    /// <summary>Expects the loaded version.</summary>
    public static AtomicCommit AppendUnchecked<T>(this AtomicCommit commit, LoadedStream<T> loaded, params object[] events) =>
        commit.AppendUnchecked(loaded.Topic, loaded.Key, loaded.Version, events);

    private static EventBatch BatchOf(string topic, string key, long? expectedVersion, IEnumerable<object> events) =>
        StreamEvents.BatchOf(topic, key, expectedVersion, events) with { IsUnchecked = true };
}
