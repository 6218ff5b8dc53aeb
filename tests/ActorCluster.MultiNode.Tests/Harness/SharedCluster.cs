using Xunit;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>Classes that kill nodes, and wait for their return, share one cluster.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedClusterCollection : ICollectionFixture<SharedCluster>;

/// <summary>One cluster for all specs of a class, each of which leaves it whole: its start and its stop take longer than most of what they show.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    internal LocalCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await LocalCluster.StartAsync();

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
