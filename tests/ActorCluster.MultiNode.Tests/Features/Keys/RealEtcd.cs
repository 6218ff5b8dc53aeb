using System.Diagnostics;
using ActorCluster.Server.Nodes;
using Grpc.Core;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>A cluster of etcd's own servers on free ports, with its data in a temporary folder.</summary>
internal sealed class RealEtcd : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-etcd-").FullName;

    public RealEtcd(int members, params string[] options)
    {
        var addresses = FreePorts.Take(2 * members).Select(port => $"127.0.0.1:{port}").ToArray();
        Endpoints = addresses[..members];
        var peers = addresses[members..];
        var all = string.Join(',', peers.Select((peer, i) => $"e{i}=http://{peer}"));
        Processes = [.. peers.Select((peer, i) => Process.Start(ForeignProgram.PathOf("etcd"),
        [
            $"--name=e{i}", $"--data-dir={_folder}/e{i}", $"--initial-cluster={all}", "--logger=zap", $"--log-outputs={_folder}/e{i}.log",
            $"--listen-client-urls=http://{Endpoints[i]}", $"--advertise-client-urls=http://{Endpoints[i]}",
            $"--listen-peer-urls=http://{peer}", $"--initial-advertise-peer-urls=http://{peer}", .. options,
        ]))];
    }

    public IReadOnlyList<string> Endpoints { get; }

    public IReadOnlyList<Process> Processes { get; }

    public Task WhenServingAsync() => Task.WhenAll(Endpoints.Select(endpoint => Eventually.HoldsAsync("etcd serves", async () =>
    {
        using var calls = new EtcdCalls(endpoint);
        try
        {
            return await calls.CountAsync("a") == 0;
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unavailable)
        {
            return false;
        }
    })));

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }
}
