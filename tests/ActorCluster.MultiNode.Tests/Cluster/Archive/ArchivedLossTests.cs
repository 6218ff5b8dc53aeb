using System.Text.RegularExpressions;
using ActorCluster.Archive;
using ActorCluster.Archive.Writing;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.MultiNode.Tests.Upkeep;
using ActorCluster.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>A cluster of one loses the first of its 18 events, which the archive still has.</summary>
[Long]
public sealed class ArchivedLossTests : IDisposable
{
    private readonly string _location = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    [Theory]
    [InlineData("1s")]
    [InlineData("6h")]
    public async Task A_restore_has_the_lost_event_until_its_loss_is_accepted_and_all_later_writes(string baseEvery)
    {
        var settings = $"actorcluster.archive {{ location = {HoconWriter.Quote(_location)}, every = 100ms, base-every = {baseEvery} }}";
        await using var cluster = await FilledCluster.StartAsync(1, settings);
        var node = cluster.Nodes[0];
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await ArchiveAsync(node, client, "intact");
        FileDamage.FlippedBit.Inflict(FilledCluster.Files(node, "events")[0], position: 1000);
        Assert.Contains("offsets 1 to", await node.PostAsync("/v1/topics/t/groups/g/receive", """{"member": "m"}"""));
        var damaged = await ArchiveAsync(node, client, "damaged");
        Assert.Equal((18, "damaged"), await RestoreAsync());

        await node.RunAsync("loss", "accept");
        await node.PostAsync("/v1/topics/t/groups/g/receive", """{"member": "m"}""");
        await Eventually.HoldsAsync("a base follows the loss", () => ProgressOf(node).NewestBase?.Index > damaged);
        await ArchiveAsync(node, client, "accepted");

        Assert.Equal((17, "accepted"), await RestoreAsync());
        Assert.Contains("the replay is not checked", await RunAsync("verify"));
        var before = Regex.Match(await RunAsync("list"), @"accept the loss of offsets 1 to 1 .* --index (\d+)").Groups[1].Value;
        Assert.Equal((18, "damaged"), await RestoreAsync("--index", before));
    }

    public void Dispose() => Directory.Delete(_location, recursive: true);

    private static ArchiveProgress ProgressOf(ServedNode node) =>
        node.Node.Replica.Services.Get<NodeArchive>().TrackerOf("default", group: null).Progress;

    private static async Task<long> ArchiveAsync(ServedNode node, ActorClusterClient client, string stage)
    {
        await client.Keys.PutAsync("stage", stage);
        var index = await node.Node.Replica.InspectAsync(state => state.Entry.Index.Value);
        await Eventually.HoldsAsync("the write is archived", () => ProgressOf(node).Restorable >= index);
        return index;
    }

    private async Task<(int Events, string Stage)> RestoreAsync(params string[] point)
    {
        await using var restored = new ServedNode("r", ServedNode.Member("r"));
        await RunAsync("restore", ["--data", restored.Folder, .. point]);
        await restored.StartAsync();
        await using var client = new ActorClusterClient(restored.Client, ServedNode.Patience);
        return (await client.Topics.ReadAsync("t").CountAsync(), $"{(await client.Keys.GetAsync("stage"))?.Value}");
    }

    private async Task<string> RunAsync(string command, params string[] arguments)
    {
        var result = await CommandLine.RunAsync(["archive", command, _location, .. arguments]);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output + result.Error;
    }
}
