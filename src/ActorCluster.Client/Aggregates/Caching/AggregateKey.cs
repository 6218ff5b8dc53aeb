using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>One stream, as one class folds it with one set of JSON options.</summary>
internal readonly record struct AggregateKey(string? Space, string Topic, string Key, Type Class, ValueSerializer Values, Guid Code)
{
    public static AggregateKey Of<T>(ClusterCalls calls, string topic, string key) =>
        new(calls.Space, topic, key, typeof(T), calls.Values, CodeUpdates.Latest);
}
