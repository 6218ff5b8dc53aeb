using ActorCluster.Client;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class SideDataTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    [Fact, Long]
    public async Task A_backup_has_the_registers_and_shared_data_that_its_node_missed()
    {
        var backup = Path.Combine(_folder, "backup");
        var members = ServedNode.Member("n1") + ServedNode.Member("n2") + ServedNode.Member("n3");
        await using (ServedNode first = new("n1", members), second = new("n2", members), late = new("n3", members))
        {
            await StartAsync(first, second, late);
            await late.StopAsync();
            await using var writer = new ActorClusterClient(first.Client);
            await Task.WhenAll(Enumerable.Range(0, 300).Select(i => writer.Registers.SetAsync($"r{i}", "old")));
            await writer.Registers.SetAsync("r1", "new");
            await writer.Registers.DeleteAsync("r2");
            await first.PostAsync("/v1/shared/counters/c?level=majority", """{"add": 5}""");
            await StartAsync(late);
            Assert.Empty((await late.RunAsync("snapshot", "save", backup)).Error);
        }

        members = ServedNode.Member("a") + ServedNode.Member("b");
        await using ServedNode a = new("a", members), b = new("b", members);
        await RestoreAsync(backup, a, b);
        await StartAsync(a, b);
        await using var client = new ActorClusterClient(b.Client);
        await client.Registers.DeleteAsync("r3");
        await b.PostAsync("/v1/shared/counters/c?level=all", """{"add": 1}""");
        await b.StopAsync();
        await StartAsync(b);

        var read = await Task.WhenAll(Enumerable.Range(0, 300).Select(i => b.Node.Registers.GetAsync($"r{i}")));
        Assert.Equal([1, 2, 0, 0, .. Enumerable.Repeat(1L, 296)], read.Select(register => register.Version));
        Assert.Equal("new"u8.ToArray(), read[1].Value?.ToArray());
        Assert.Contains("\"value\":6", (await b.GetAsync("/v1/shared/counters/c")).ToString());
    }

    [Fact]
    public async Task A_scheduled_backup_warns_until_it_works_and_restores_everything()
    {
        var own = Path.Combine(_folder, "n1");
        await File.WriteAllTextAsync(own, "in the way");
        var settings = $"actorcluster.backups {{ folder = {ConfigFile.Quote(_folder)}, every = 1s }}";
        await using (var old = await ServedNode.AloneAsync(settings))
        {
            await using var writer = new ActorClusterClient(old.Client);
            await writer.Keys.PutAsync("k", "v");
            await writer.Registers.SetAsync("r", "1");
            await old.PostAsync("/v1/shared/counters/c", """{"add": 5}""");
            await Eventually.HoldsAsync("the node warns", () => Warns(old));

            File.Delete(own);
            await Eventually.HoldsAsync("the warning ends", () => !Warns(old));
            Assert.Matches(@"actorcluster_backup_age_seconds\S* \d{1,3}\b", string.Concat(old.Node.Replica.Metrics.ToPrometheus()));
        }

        await using var node = new ServedNode("a", ServedNode.Member("a"));
        await RestoreAsync(Directory.GetFiles(own, "*.manifest").Max()!, node);
        await StartAsync(node);
        await using var client = new ActorClusterClient(node.Client);
        Assert.Equal("v", (await client.Keys.GetAsync("k"))?.Value.ToString());
        Assert.Equal(2, (await node.Node.Registers.SetAsync("r", "2"u8.ToArray(), expectedVersion: 1)).Version);
        Assert.Contains("\"value\":5", (await node.GetAsync("/v1/shared/counters/c")).ToString());

        static bool Warns(ServedNode served) => served.Node.Replica.Status().Warnings.Any(warning => warning.Contains("scheduled backup"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static async Task RestoreAsync(string backup, params ServedNode[] nodes)
    {
        foreach (var node in nodes)
        {
            var result = await CommandLine.RunAsync(
                "snapshot", "restore", backup, "--data", node.Folder, "--resume");
            Assert.True(result.ExitCode == 0, result.ToString());
        }
    }

    private static async Task StartAsync(params ServedNode[] nodes)
    {
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
    }
}
