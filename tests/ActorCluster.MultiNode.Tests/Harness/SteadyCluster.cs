using Xunit;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>Classes that need only keys of their own share one cluster, and run one after the other.</summary>
[CollectionDefinition(nameof(SteadyCluster))]
public sealed class SteadyClusterCollection : ICollectionFixture<SteadyCluster>;

/// <summary>A <see cref="SharedCluster"/> for specs that rely on who leads, and kill no node.</summary>
public sealed class SteadyCluster : IAsyncLifetime
{
    /// <summary>The leader stays while a busy machine holds up a process for two seconds.</summary>
    public const string Settings = "actorcluster.raft { election-timeout-ticks { min = 120, max = 160 }, max-flush-stall = 10s }\n";

    internal LocalCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await LocalCluster.StartAsync(Settings);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
