using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

[Long]
public sealed class EventFilesSpec
{
    private const int Count = 1500;
    private const string OftenCompacted =
        "actorcluster { snapshot.bytes = 1200KiB, raft.compaction.tail-entries = 2, raft.hold.max-bytes = 0 }";

    [Fact]
    public async Task Events_in_files_reach_a_lagging_and_a_repaired_member_survive_kill_9_and_are_deleted_with_their_topic()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: OftenCompacted);
        var leader = await cluster.LeaderAsync();
        var (lagging, lost) = (cluster.Nodes.First(node => node != leader), cluster.Nodes.Last(node => node != leader));
        using var client = new ActorClusterClient(leader.Client, TimeSpan.FromMinutes(1));
        await lagging.KillAsync();
        foreach (var numbers in Enumerable.Range(0, Count).Chunk(25))
        {
            await client.Topics.PublishAsync("t", [.. numbers.Select(n => NewEvent.Of("", "", DataOf(n)) with { MessageId = $"{n}" })]);
        }

        lagging.Start();
        await AssertEventsAsync(lagging);

        await lost.KillAsync();
        var data = Path.GetDirectoryName(lost.DataFolder)!;
        var repair = await CommandLine.RunAsync("member", "repair", lost.Name, "--config", lost.SettingsFile, "--data", data);
        Assert.True(repair.ExitCode == 0, repair.ToString());
        lost.Start();
        await cluster.WhenVotingAsync(lost);
        Assert.Contains(lost.Output, line => line.EndsWith("was received", StringComparison.Ordinal));
        await Eventually.HoldsAsync("every member has files", () => Task.FromResult(cluster.Nodes.All(HasEventFiles)));

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.Start();
        }

        await cluster.WhenServingAsync();
        await Task.WhenAll(cluster.Nodes.Select(AssertEventsAsync));
        Assert.Equal(1, await client.Topics.PublishAsync("t", new NewEvent("", "", "0") { MessageId = "0" }));

        await client.Topics.DeleteAsync("t");
        await Eventually.HoldsAsync("the files are deleted", async () =>
        {
            await client.Topics.ConfigureAsync("other", new());
            return !cluster.Nodes.Any(HasEventFiles);
        });
    }

    private static string DataOf(int number) => $"{number}".PadRight(4000, 'x');

    private static bool HasEventFiles(FaultNode node) =>
        Directory.GetFiles(node.DataFolder, "*.events", SearchOption.AllDirectories).Length > 0;

    private static async Task AssertEventsAsync(FaultNode node)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var client = new ActorClusterClient(node.Client, TimeSpan.FromMinutes(1));
        await using var events = client.Topics.SubscribeAsync("t", 1, patience.Token).GetAsyncEnumerator();
        for (var n = 0; n < Count; n++)
        {
            Assert.True(await events.MoveNextAsync());
            Assert.Equal(DataOf(n), events.Current.DataAs<string>());
        }
    }
}
