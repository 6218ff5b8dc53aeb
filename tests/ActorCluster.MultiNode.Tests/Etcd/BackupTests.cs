using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Processes;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Etcd;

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
            Assert.Equal(revision + 1, await client.Keys.PutAsync("later", "2"));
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

    public void Dispose() => File.Delete(_file);

    private static async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var result = await Tool.RunAsync(OwnProcess.Command(["snapshot", .. arguments]));
        Assert.True(result.ExitCode == exitCode, result.ToString());
        return result.Output + result.Error;
    }

    private async Task<long> SaveAsync(string value)
    {
        await using var cluster = await LocalCluster.StartAsync();
        await using var client = new ActorClusterClient(cluster.Nodes[0].Client);
        await client.Topics.PublishAsync("orders", new NewEvent("placed", "order-1", "{}"));
        var revision = await client.Keys.PutAsync("large", value);
        await RunAsync(0, "save", _file, "--endpoints", cluster.Nodes[1].Client);
        return revision;
    }
}
