using ActorCluster.Client;
using ActorCluster.Client.Administration;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Space "a" keeps one event of topic "t", so a second event shows whether retention runs.</summary>
[Long]
public sealed class PauseCommandTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new() { Count = 3, Settings = "actorcluster.spaces.sleep-after = 1s" };

    private ActorClusterClient Client => _cluster.Client;

    private string Backup => Path.Combine(_cluster.Nodes[0].Folder, "all.backup");

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await Client.Spaces.CreateAsync("a");
        await Client.InSpace("a").Topics.ConfigureAsync("t", new() { MaxEvents = 1 });
        await PublishAndCountAsync(Client.InSpace("a"));
        await RunAsync(0, "snapshot", "save", Backup);
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_pause_reaches_a_sleeping_space_and_its_end_wakes_it()
    {
        var space = Client.InSpace("a");
        await _cluster.WhenAsync("a", SpaceState.Asleep);
        await RunAsync(0, "space", "pause", "a");
        await Eventually.HoldsAsync("all nodes know the pause", () => _cluster.Nodes.All(node => node.Node.Replica.Pause.Covers("a")));

        Assert.Equal(2, await PublishAndCountAsync(space));
        await space.Schedules.PutAsync("hourly", new(ScheduleTarget.Event("ticks", "due")) { Every = TimeSpan.FromHours(1) });
        await _cluster.WhenAsync("a", SpaceState.Asleep);
        Assert.Contains("1 space is paused (a)", (await RunAsync(0, "status")).Output);
        Assert.Contains("paused", (await RunAsync(0, "space", "list")).Output);

        await RunAsync(0, "resume", "--space", "a");
        await _cluster.WhenAsync("a", SpaceState.Awake);
        await Eventually.HoldsAsync("retention runs", async () => await PublishAndCountAsync(space) == 1);
    }

    [Fact]
    public async Task A_copy_stays_paused_when_it_is_replaced_or_the_cluster_resumes()
    {
        Assert.Contains("space resume copy", (await RunAsync(0, "space", "restore", "copy", Backup, "--from-space", "a")).Output);
        await RunAsync(0, "space", "restore", "running", Backup, "--from-space", "a", "--resume");
        await RunAsync(0, "space", "restore", "a", Backup, "--replace");
        Assert.Contains("no space 'none'", (await RunAsync(null, "space", "pause", "none")).Error);

        await RunAsync(0, "pause");
        Assert.Contains("the cluster is paused", (await RunAsync(0, "status")).Output);
        Assert.Contains("whole cluster", (await RunAsync(1, "space", "resume", "copy")).Error);
        Assert.EndsWith("stay paused: a, copy\n", (await RunAsync(0, "resume")).Output);
        Assert.Equal(2, await PublishAndCountAsync(Client.InSpace("copy")));
    }

    [Fact]
    public async Task A_cluster_that_is_restored_keeps_its_spaces_events_through_a_restart()
    {
        await using var node = new ServedNode("n1", ServedNode.Member("n1"));
        await MemberCommands.ToolAsync(0, "snapshot", "restore", Backup, "--data", node.Folder);
        await node.StartAsync();
        await using var restored = new ActorClusterClient(node.Client, ServedNode.Patience);
        Assert.Equal(2, await PublishAndCountAsync(restored.InSpace("a")));
        await node.StopAsync();
        await node.StartAsync();
        Assert.Equal(3, await PublishAndCountAsync(restored.InSpace("a")));

        await restored.Spaces.ResumeClusterAsync();
        await Eventually.HoldsAsync("retention runs", async () => await PublishAndCountAsync(restored.InSpace("a")) == 1);
    }

    private static async Task<long> PublishAndCountAsync(IActorCluster space)
    {
        await space.Topics.PublishAsync("t", NewEvent.Of("type", "key", 1));
        var topic = (await space.Topics.GetAsync("t"))!;
        return topic.LastOffset - topic.FirstOffset + 1;
    }

    private Task<ToolResult> RunAsync(int? exitCode, params string[] arguments) =>
        MemberCommands.ToolAsync(exitCode, [.. arguments, "-e", _cluster.Endpoints, "--timeout", "60s"]);
}
