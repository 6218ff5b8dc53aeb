using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Grpc;
using ActorCluster.Server.Nodes;
using Grpc.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class BackupTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    [Fact]
    public async Task A_new_cluster_begins_with_the_backup_and_keeps_it_through_a_restart()
    {
        var large = new string('x', 1_000_000);
        var revision = await SaveAsync(large);
        await using var restored = await LocalCluster.StartAsync(prepare: data => RunAsync(0, "restore", _file, "--data", data));
        Assert.Contains("is not empty", await RunAsync(2, "restore", _file, "--data", restored.Layout.DataDirectory));
        await using (var client = new ActorClusterClient(restored.Nodes[0].Client))
        {
            Assert.InRange(await client.Keys.PutAsync("later", "2"), revision + 1_000_000_000, long.MaxValue);
            Assert.True((await client.Registers.SetIfNewAsync("register", "1")).IsDone);
        }

        await restored.StopAndStartAsync();
        foreach (var node in restored.Nodes)
        {
            await using var client = new ActorClusterClient(node.Client);
            Assert.Equal(large, (await client.Keys.GetAsync("large"))?.Value.ToString());
            Assert.NotNull(await client.Keys.GetAsync("later"));
            await using var events = client.Topics.SubscribeAsync("orders", from: 1).GetAsyncEnumerator();
            Assert.True(await events.MoveNextAsync());
            Assert.Equal("placed", events.Current.Type);
        }

        var bytes = await File.ReadAllBytesAsync(_file);
        bytes[5000] ^= 1;
        await File.WriteAllBytesAsync(_file, bytes);
        Assert.Contains("checksum is wrong", await RunAsync(2, "status", _file));
    }

    [Fact]
    public async Task A_restore_that_was_killed_founds_no_empty_cluster()
    {
        var data = Directory.CreateTempSubdirectory("actorcluster-restore-").FullName;
        await File.WriteAllTextAsync(Path.Combine(data, "restore.backup.part"), "ACSTATE");
        var ports = FreePorts.Take(3).Select(port => $"\"127.0.0.1:{port}\"").ToArray();
        await File.WriteAllTextAsync(
            _file, $$"""actorcluster.members.n1 { client = {{ports[0]}}, http = {{ports[1]}}, remoting = {{ports[2]}} }""");

        var node = await Tool.RunAsync(OwnProcess.Command("node", "--config", _file, "--name", "n1", "--data", data));

        Assert.Equal(2, node.ExitCode);
        Assert.Contains("restore.backup has not finished", node.Output + node.Error);
        Assert.Contains("is a folder", await RunAsync(2, "status", data));
        Directory.Delete(data, recursive: true);
    }

    [Fact]
    public async Task Root_alone_saves_a_node_that_has_lost_its_majority()
    {
        var members = ServedNode.Member("n1") + ServedNode.Member("n2") + "actorcluster.auth.bcrypt-cost = 4";
        await using var left = new ServedNode("n1", members);
        await using var lost = new ServedNode("n2", members);
        await Task.WhenAll(left.StartAsync(), lost.StartAsync());
        await left.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await left.Node.EnableAuthAsync();
        using var calls = new EtcdCalls(left.Client);
        await lost.StopAsync();
        await Eventually.HoldsAsync("it knows no leader", () => Task.FromResult(left.Node.Replica.View.Member.Leader is null));

        using var anonymous = calls.Maintenance.Snapshot(new());
        var refusal = await Assert.ThrowsAsync<RpcException>(() => EtcdCalls.NextAsync(anonymous.ResponseStream));
        Assert.Equal("etcdserver: user name is empty", refusal.Status.Detail);
        using var root = calls.Maintenance.Snapshot(new(), [new("token", left.Node.TokenOf("root"))]);
        Assert.NotEmpty((await EtcdCalls.NextAsync(root.ResponseStream)).Blob);
    }

    public void Dispose() => File.Delete(_file);

    private static async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var result = await CommandLine.RunAsync(["snapshot", .. arguments]);
        Assert.True(result.ExitCode == exitCode, result.ToString());
        return result.Output + result.Error;
    }

    private async Task<long> SaveAsync(string value)
    {
        await using var node = await ServedNode.AloneAsync();
        await using var client = new ActorClusterClient(node.Client);
        await client.Topics.PublishAsync("orders", new NewEvent("placed", "order-1", "{}"));
        var revision = await client.Keys.PutAsync("large", value);
        await RunAsync(0, "save", _file, "--endpoints", node.Client);
        return revision;
    }
}
