using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Kafka;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Four nodes in this process, so that each space has a node that does not hold it.</summary>
public sealed class SpaceCluster : IAsyncLifetime
{
    private const string Steady = """
        actorcluster.raft.election-timeout-ticks { min = 25, max = 50 }
        actorcluster.requests.timeout = 30s
        actorcluster.auth.bcrypt-cost = 4
        """;

    private readonly List<IAsyncDisposable> _kafka = [];

    public string Settings { get; init; } = "";

    public int Count { get; init; } = 4;

    /// <summary>A client of all nodes.</summary>
    public ActorClusterClient Client { get; private set; } = null!;

    public string Endpoints => string.Join(',', Nodes.Select(node => node.Client));

    internal ServedNode[] Nodes { get; private set; } = [];

    public Task InitializeAsync() => StartAsync(_ => Task.CompletedTask);

    internal async Task StartAsync(Func<ServedNode, Task> prepare)
    {
        string[] names = [.. Enumerable.Range(1, Count).Select(number => $"n{number}")];
        var members = string.Concat(names.Select(
            name => $"{ServedNode.Member(name)}actorcluster.members.{name}.kafka = \"127.0.0.1:{FreePorts.Take(1)[0]}\"\n"));
        Nodes = [.. names.Select(name => new ServedNode(name, $"{members}{Steady}\n{Settings}"))];
        foreach (var node in Nodes)
        {
            await prepare(node);
            await node.StartAsync();
        }

        await Task.WhenAll(Nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
        Client = new(Endpoints, ServedNode.Patience);
    }

    public async Task ServeKafkaAsync() => _kafka.AddRange(await Task.WhenAll(Nodes.Select(node => KafkaListener.StartAsync(node.Node))));

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await Task.WhenAll(_kafka.Select(listener => listener.DisposeAsync().AsTask()));
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
    }

    public async Task<SpaceSummary> FindAsync(string name) => (await Client.Spaces.ListAsync()).Single(space => space.Name == name);

    public Task WhenAsync(string name, SpaceState state) =>
        Eventually.HoldsAsync($"space {name} is {state}", async () => (await FindAsync(name)).State == state);

    internal ServedNode Without(SpaceSummary space) => Nodes.First(node => !space.Nodes.Contains(node.Node.Name.Name));

    internal ServedNode With(SpaceSummary space) => Nodes.First(node => space.Nodes.Contains(node.Node.Name.Name));

    internal static string[] FoldersOf(ServedNode node, string space) =>
        Path.Combine(node.Node.Settings.DataDirectory, "spaces") is var all && Directory.Exists(all)
            ? Directory.GetDirectories(all, $"{space}.*")
            : [];
}
