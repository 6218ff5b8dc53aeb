using ActorCluster.Client;
using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>Gives each test a space of its own, and builds that run in it.</summary>
public abstract class InOwnSpace(EventNode node) : IClassFixture<EventNode>, IAsyncLifetime
{
    private readonly string _space = $"s{Guid.NewGuid():N}"[..12];

    internal Builds Builds => field ??= new($"Endpoints={node.Node.Settings.Self.Client};Space={_space}");

    /// <summary>A client of no service.</summary>
    protected ActorClusterClient Cluster => (ActorClusterClient)node.Client.InSpace(_space);

    public Task InitializeAsync() => node.Client.Spaces.CreateAsync(_space);

    public Task DisposeAsync()
    {
        Builds.Dispose();
        return Task.CompletedTask;
    }
}
