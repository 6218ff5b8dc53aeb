using System.Diagnostics.Metrics;

namespace ActorCluster.Client.Aggregates;

/// <summary>The instruments of all aggregates of a process.</summary>
internal static class AggregateMetrics
{
    private static readonly Meter s_meter = new("ActorCluster.Client");

    private static readonly Counter<long> s_hits = s_meter.CreateCounter<long>(
        "actorcluster.aggregate.cache.hits", "{load}", "Loads that continued from a cached state");

    private static readonly Counter<long> s_misses = s_meter.CreateCounter<long>(
        "actorcluster.aggregate.cache.misses", "{load}", "Loads that began with a snapshot or a stream's first event");

    private static readonly Counter<long> s_evictions = s_meter.CreateCounter<long>(
        "actorcluster.aggregate.cache.evictions", "{state}", "States that left the cache to make room");

    private static readonly Counter<long> s_conflicts = s_meter.CreateCounter<long>(
        "actorcluster.aggregate.conflicts", "{decision}", "Decisions that were discarded because another writer came first");

    public static void Loaded(Type aggregate, bool isHit) => (isHit ? s_hits : s_misses).Add(1, TagOf(aggregate));

    public static void Evicted(Type aggregate) => s_evictions.Add(1, TagOf(aggregate));

    public static void Overtaken(Type aggregate) => s_conflicts.Add(1, TagOf(aggregate));

    private static KeyValuePair<string, object?> TagOf(Type aggregate) => new("aggregate", aggregate.Name);
}
