using Xunit;

namespace ActorCluster.MultiNode.Tests.AkkaPlugins;

/// <summary>One node for a class of tests. Each test has a store of its own.</summary>
public sealed class PluginNode : IAsyncLifetime
{
    internal ServedNode Served { get; private set; } = null!;

    /// <summary>The keys are over their quota, which must not matter to any plugin.</summary>
    public async Task InitializeAsync()
    {
        Served = await ServedNode.AloneAsync("actorcluster { actors.max-bytes-per-id = 8MiB, keys.quota-bytes = 1 }");
        await Served.Node.Keys.PutAsync("over", "quota");
    }

    public async Task DisposeAsync() => await Served.DisposeAsync();

    internal App NewApp(string hocon = "", string? store = null) =>
        new($"akka.actorcluster.endpoints = [\"{Served.Client}\"]\n{hocon}", store);
}
