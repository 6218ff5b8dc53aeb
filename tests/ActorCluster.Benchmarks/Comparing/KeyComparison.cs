using System.Diagnostics;
using System.Text.Json;
using ActorCluster.MultiNode.Tests.Grpc;
using ActorCluster.TemplateShop;
using dotnet_etcd;
using Grpc.Core;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>Three nodes beside three members of etcd: with etcd's Go client at all nodes, and with a C# client at the leader.</summary>
internal static class KeyComparison
{
    private static readonly string Value = new('v', 256);

    private static string GoProgram => Path.Combine(AppContext.BaseDirectory, "etcd-load");

    public static async Task<string> RunAsync(Plan plan)
    {
        await BuildGoProgramAsync();
        await using var started = new Started();
        List<Contender<Store>> stores = [];
        foreach (var build in plan.Builds)
        {
            var nodes = await build.StartNodesAsync(started);
            stores.Add(new(build.Name, new(nodes.Endpoints, key => nodes.Client.Keys.PutAsync(key, Value)), nodes.ProcessIds));
        }

        var etcd = plan.HasPeers ? started.Add(new RealEtcd(members: 3)) : null;
        await (etcd?.WhenServingAsync() ?? Task.CompletedTask);
        using var client = etcd is null ? null : Connect(etcd.Endpoints.First(IsLeader));
        if (etcd is not null)
        {
            var store = new Store(string.Join(',', etcd.Endpoints), key => client!.PutAsync(key, Value));
            stores.Add(new("etcd", store, [.. etcd.Processes.Select(process => process.Id)], IsPeer: true));
        }

        Load<Store>[] loads =
        [
            GoLoad("put", 64, Row.Rate("Puts/s of new keys, 64 callers"), new("Their p99 in ms", turn => turn.Sample.P99Ms)),
            GoLoad("put", 1, Row.Rate("Puts/s of new keys, one caller")),
            GoLoad("get", 64, Row.Rate("Linearizable gets/s, 64 callers")),
            GoLoad("renew", 64, Row.Rate("Lease renewals/s, 64 callers")),
            new(PutFromCSharpAsync, Row.Rate("Puts/s from C#, 64 callers"), new("The largest node afterward, MB", turn => turn.Megabytes)),
        ];
        return await new Comparison<Store>(plan, stores, loads).RunAsync("Keys");
    }

    private static Load<Store> GoLoad(string call, int callers, params Row[] rows) => new(
        async (store, seconds) => JsonSerializer.Deserialize<Sample>(
            await Tool.RunAsync(new(GoProgram, [store.Endpoints, call, $"{callers}", $"{seconds}s"])))!,
        rows);

    private static Task<Sample> PutFromCSharpAsync(Store store, double seconds) =>
        Sample.OfCallersAsync(callers: 64, seconds, caller => store.PutAsync($"csharp/{caller}/{Stopwatch.GetTimestamp():x}"));

    /// <summary>Debian's package of etcd's client is in a GOPATH, not in a module.</summary>
    private static Task<string> BuildGoProgramAsync()
    {
        var source = Path.Combine(AppContext.BaseDirectory, "Comparing", "etcd-load.go");
        var start = new ProcessStartInfo("go", ["build", "-o", GoProgram, source]) { Environment = { ["GO111MODULE"] = "off" } };
        start.Environment.TryAdd("GOPATH", "/usr/share/gocode");
        return Tool.RunAsync(start);
    }

    private static EtcdClient Connect(string endpoint) =>
        new($"http://{endpoint}", configureChannelOptions: grpc => grpc.Credentials = ChannelCredentials.Insecure);

    private static bool IsLeader(string endpoint)
    {
        using var member = Connect(endpoint);
        var status = member.Status(new());
        return status.Leader == status.Header.MemberId;
    }

    private sealed record Store(string Endpoints, Func<string, Task> PutAsync);
}
