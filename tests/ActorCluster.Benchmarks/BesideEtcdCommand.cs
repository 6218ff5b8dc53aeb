using System.CommandLine;
using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Grpc;
using ActorCluster.MultiNode.Tests.Harness;

namespace ActorCluster.Benchmarks;

/// <summary><c>etcd</c>: keys, watches and leases on three nodes of ours and three of etcd, in turn.</summary>
internal static class BesideEtcdCommand
{
    private static readonly Dictionary<string, Func<EtcdLoads, Task<string>>> Loads = new()
    {
        ["put"] = loads => loads.KeysAsync("put", keys: 1000),
        ["get"] = loads => loads.KeysAsync("get", keys: 1000),
        ["one-client"] = loads => loads.OneClientAsync(),
        ["memory"] = loads => Task.FromResult(loads.Memory()),
        ["one-key"] = loads => loads.WatchAsync(keys: 1, puts: 4000),
        ["many-keys"] = loads => loads.WatchAsync(keys: 1000, puts: 20_000),
        ["leases"] = loads => loads.KeepAliveAsync(),
        ["million"] = loads => loads.MillionAsync(),
        ["list"] = loads => loads.ListAsync(),
        ["put-wide"] = loads => loads.KeysAsync("put", keys: 1_000_000),
        ["compact"] = loads => loads.CompactAsync(),
    };

    public static Command Create()
    {
        var only = new Option<string[]>("--only")
        {
            Description = "Which loads, in this order; a load can be named several times",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [.. Loads.Keys],
        };
        only.AcceptOnlyFromAmong([.. Loads.Keys]);
        var alone = new Option<bool>("--alone") { Description = "Leaves etcd idle, to compare two builds" };
        var command = new Command("etcd", "Measures keys, watches and leases beside etcd, which must be installed") { only, alone };
        command.SetAction(async (parsed, _) =>
        {
            await using var etcd = new RealEtcd(members: 3);
            await using var cluster = await LocalCluster.StartAsync();
            await etcd.WhenServingAsync();
            using var theirs = new EtcdLoads(etcd.Endpoints, etcd.Processes);
            using var ours = new EtcdLoads(
                [.. cluster.Nodes.Select(node => node.Client)], [.. cluster.Nodes.Select(node => Process.GetProcessById(node.Pid))]);
            foreach (var name in parsed.GetValue(only)!)
            {
                Console.WriteLine($"{name,-10} ActorCluster  {await Loads[name](ours)}");
                if (!parsed.GetValue(alone))
                {
                    Console.WriteLine($"{name,-10} etcd          {await Loads[name](theirs)}");
                }
            }
        });
        return command;
    }
}
