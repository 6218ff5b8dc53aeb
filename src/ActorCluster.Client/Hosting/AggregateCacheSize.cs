namespace ActorCluster.Client.Hosting;

/// <summary>The host's choice for its client's cache of aggregates.</summary>
internal sealed record AggregateCacheSize(long MaxBytes);
