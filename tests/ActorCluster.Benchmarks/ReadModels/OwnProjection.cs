using ActorCluster.Client;
using ActorCluster.Server.Nodes;

namespace ActorCluster.Benchmarks.ReadModels;

/// <summary>A declared read model in node processes, asked through the client with linearizable queries.</summary>
internal sealed class OwnProjection(DirectoryInfo folder, ClusterProcesses cluster) : IProjectionSystem
{
    private const string Name = "accounts";
    private const string Model = """
        actorcluster.read-models.accounts {
          topic = deposits, table = accounts, key = id
          columns {
            id { path = "$.account", type = TEXT }, note { path = "$.note", type = TEXT }
            n { count = on }, total { sum = "$.amount", type = INTEGER }
          }
        }

        """;

    private readonly ActorClusterClient _client = new(cluster.Nodes[0].Client, TimeSpan.FromMinutes(2));

    public static async Task<IProjectionSystem> StartAsync(int nodes, string? postgres)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-models-");
        var file = Path.Combine(folder.FullName, "models.conf");
        var store = $$"""actorcluster.read-model-store { database = postgresql, connection-string = "{{postgres}}" }""";
        await File.WriteAllTextAsync(file, postgres is null ? Model : Model + store);
        var layout = ClusterLayout.OnFreePorts(nodes, Path.Combine(folder.FullName, "data"), file);
        var cluster = ClusterProcesses.Start(layout, restart: false, fresh: false, (_, _) => { });
        await Readiness.WhenAllServeAsync(cluster);
        return new OwnProjection(folder, cluster);
    }

    public Task AppendAsync(IEnumerable<Deposit> deposits) =>
        _client.Topics.PublishAsync("deposits", [.. deposits.Select(deposit => NewEvent.Of("deposit", deposit.Account, deposit))]);

    public Task PauseAsync() => _client.ReadModels.PauseAsync(Name);

    public Task ResumeAsync() => _client.ReadModels.ResumeAsync(Name);

    public async Task RebuildAsync()
    {
        var all = await _client.ReadModels.RebuildAsync(Name);
        while (all.ReadModels.Any(model => model.State == "rebuilding"))
        {
            await Task.Delay(20);
            all = await _client.ReadModels.GetAsync(Name);
        }

        if (all.ReadModels.FirstOrDefault(model => model.Problem is not null) is { } failed)
        {
            throw new InvalidOperationException(failed.Problem);
        }
    }

    public async Task<long> CountAsync(string account) =>
        (await _client.ReadModels.QueryAsync("select n from accounts where id = $account", new { account })).Rows is [[long n]] ? n : 0;

    public async Task<long> TotalAsync() => (long)(await _client.QueryAsync("select sum(total) from accounts")).Rows[0][0]!;

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await cluster.DisposeAsync();
        folder.Delete(recursive: true);
    }
}
