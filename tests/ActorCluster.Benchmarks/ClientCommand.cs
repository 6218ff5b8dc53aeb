using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Grpc;
using ActorCluster.MultiNode.Tests.Harness;
using dotnet_etcd;
using Grpc.Core;

namespace ActorCluster.Benchmarks;

/// <summary><c>client</c>: puts and linearizable gets of one C# client on three nodes, and of dotnet-etcd on three etcd members.</summary>
internal static class ClientCommand
{
    private const int Rounds = 3;

    private static readonly TimeSpan PeerWarmUp = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var callers = new Option<int[]>("--callers")
        {
            Description = "Numbers of concurrent callers, which share one client",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [64, 1],
        };
        var seconds = new Option<double>("--seconds") { Description = "The length of a round", DefaultValueFactory = _ => 1.5 };
        var warmUp = new Option<double>("--warm-up") { Description = "Seconds of load before our rounds", DefaultValueFactory = _ => 20 };
        var alone = new Option<bool>("--alone") { Description = "Starts no etcd" };
        var command = new Command("client", "Measures the C# client's puts and gets beside dotnet-etcd on etcd, which must be installed")
        {
            callers, seconds, warmUp, alone,
        };
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetValue(callers)!,
            TimeSpan.FromSeconds(parsed.GetValue(seconds)),
            TimeSpan.FromSeconds(parsed.GetValue(warmUp)),
            parsed.GetValue(alone)));
        return command;
    }

    private static async Task RunAsync(int[] callers, TimeSpan round, TimeSpan warmUp, bool isAlone)
    {
        await using var cluster = await LocalCluster.StartAsync();
        using var client = new ActorClusterClient(string.Join(',', cluster.Nodes.Select(node => node.Client)));
        var ours = new ClientLoad(
            "ActorClusterClient, 1 connection in use",
            [.. cluster.Nodes.Select(node => Process.GetProcessById(node.Pid))],
            (key, value) => client.Keys.PutAsync(key, value),
            async key => (await client.Keys.GetAsync(key))?.Value.ToString());
        await ours.WarmUpAsync(callers, warmUp);
        if (isAlone)
        {
            await CompareAsync([ours], callers, round);
            return;
        }

        // dotnet-etcd uses its endpoints in turn. It may be faster at the leader alone, so both ways are measured.
        await using var etcd = new RealEtcd(members: 3);
        await etcd.WhenServingAsync();
        using var atAll = Connect(etcd.Endpoints);
        using var atLeader = Connect([etcd.Endpoints.First(IsLeader)]);
        ClientLoad[] peers = [LoadOf(atAll, "3 connections"), LoadOf(atLeader, "1 connection to the leader")];
        foreach (var peer in peers)
        {
            await peer.WarmUpAsync(callers, PeerWarmUp);
        }

        await CompareAsync([ours, .. peers], callers, round);

        ClientLoad LoadOf(EtcdClient peer, string connections) => new(
            $"dotnet-etcd, {connections}",
            etcd.Processes,
            (key, value) => peer.PutAsync(key, value),
            async key => await peer.GetValAsync(key));
    }

    private static EtcdClient Connect(IEnumerable<string> endpoints) => new(
        string.Join(',', endpoints.Select(endpoint => $"http://{endpoint}")),
        configureChannelOptions: grpc => grpc.Credentials = ChannelCredentials.Insecure);

    private static bool IsLeader(string endpoint)
    {
        using var member = Connect([endpoint]);
        var status = member.Status(new());
        return status.Leader == status.Header.MemberId;
    }

    private static async Task CompareAsync(ClientLoad[] sides, int[] callers, TimeSpan round)
    {
        Console.WriteLine($"Medians of {Rounds} rounds in turn, with values of {ClientLoad.ValueBytes} bytes. Processor time is per call.");
        foreach (var count in callers)
        {
            await CompareAsync($"Puts, {count} at a time", sides, side => side.PutAsync(count, round));
            await CompareAsync($"Linearizable gets, {count} at a time", sides, side => side.GetAsync(count, round));
        }
    }

    private static async Task CompareAsync(string title, ClientLoad[] sides, Func<ClientLoad, Task<ClientLoad.Round>> measure)
    {
        var rounds = sides.ToDictionary(side => side, _ => new List<ClientLoad.Round>());
        for (var i = 0; i < Rounds; i++)
        {
            foreach (var side in sides)
            {
                rounds[side].Add(await measure(side));
            }
        }

        Console.WriteLine(title);
        List<double> medians = [];
        foreach (var side in sides)
        {
            var sorted = rounds[side].OrderBy(each => each.PerSecond).ToList();
            var median = sorted[Rounds / 2];
            medians.Add(median.PerSecond);
            Console.WriteLine($"  {side.Name,-42}{median.PerSecond,8:N0}/s ({sorted[0].PerSecond:N0} to {sorted[^1].PerSecond:N0}); "
                + $"client {median.ClientTime.TotalMicroseconds:N0} us, servers {median.ServerTime.TotalMicroseconds:N0} us");
        }

        if (medians.Count > 1)
        {
            Console.WriteLine($"  ratio to the faster peer: {medians[0] / medians.Skip(1).Max():F2}");
        }
    }
}
