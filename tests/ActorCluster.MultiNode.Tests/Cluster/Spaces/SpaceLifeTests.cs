using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Spaces;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

/// <summary>Spaces sleep, fill up, lose replicas and end. Each test has a cluster of its own, and the space "a" with a key.</summary>
[Long]
public sealed class SpaceLifeTests : IAsyncLifetime
{
    private readonly SpaceCluster _cluster = new()
    {
        Settings = """
            actorcluster.spaces.sleep-after = 1s
            actorcluster.read-models.totals { topic = t, table = totals, key = id, columns.id { path = "$.id", type = TEXT } }
            """,
    };

    private SpaceSummary _created = null!;

    private IActorCluster Space => _cluster.Client.InSpace("a");

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        _created = await _cluster.Client.Spaces.CreateAsync("a");
        await Space.Keys.PutAsync("k", "v");
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task An_idle_space_sleeps_until_a_request_or_a_delayed_event_wakes_it()
    {
        Assert.Equal(SpaceState.Awake, _created.State);
        await _cluster.WhenAsync("a", SpaceState.Asleep);
        using var relayed = new ActorClusterClient(_cluster.Without(_created).Client);
        Assert.Equal("v", $"{(await relayed.InSpace("a").Keys.GetAsync("k"))?.Value}");

        await Space.Topics.PublishLaterAsync("later", NewEvent.Of("type", "key", 1), TimeSpan.FromSeconds(15));
        await _cluster.WhenAsync("a", SpaceState.Awake);
        await _cluster.WhenAsync("a", SpaceState.Asleep);
        await Eventually.HoldsAsync("the event is published without a request", () =>
            _cluster.Nodes.SelectMany(
                AwakeAt).Any(each => each.View.Counts?.LastOffsetOf("later").Value == 1));
    }

    [Fact]
    public async Task A_sleeping_space_leaves_nothing_of_its_replicas_in_memory()
    {
        var replicas = await Eventually.GetAsync("all replicas run", async () =>
            await Space.Keys.GetAsync("k") is not null && WeakReplicas() is { Count: 3 } all ? all : null);
        await _cluster.WhenAsync("a", SpaceState.Asleep);

        await Eventually.HoldsAsync("the replicas are collected", () =>
        {
            GC.Collect();
            return replicas.All(replica => !replica.IsAlive);
        });

        List<WeakReference> WeakReplicas() =>
            [.. _cluster.Nodes.SelectMany(AwakeAt).Select(replica => new WeakReference(replica))];
    }

    [Fact]
    public async Task A_space_over_its_quota_takes_no_data_and_the_others_do()
    {
        await _cluster.Client.Spaces.SetQuotaAsync("a", 100_000);
        await Space.Topics.PublishAsync("big", NewEvent.Of("type", "key", new string('x', 200_000)));

        var refused = await Eventually.GetAsync(
            "a put is refused", async () => await Record.ExceptionAsync(() => Space.Keys.PutAsync("k", "w")) as ActorClusterException);
        await _cluster.Client.Keys.PutAsync("k", "w");
        await Space.Topics.DeleteAsync("big");

        Assert.Equal(ErrorCodes.NoSpace, refused.Code);
        Assert.Contains("quota of 100000 bytes", refused.Message);
        await Eventually.HoldsAsync("there is room", async () => await Record.ExceptionAsync(() => Space.Keys.PutAsync("k", "w")) is null);
    }

    [Fact]
    public async Task A_deleted_space_leaves_no_data_and_its_name_begins_empty()
    {
        Assert.True(await _cluster.Client.Spaces.DeleteAsync("a"));
        await Eventually.HoldsAsync("the folders are gone", () => _cluster.Nodes.All(node => SpaceCluster.FoldersOf(node, "a") is []));

        await _cluster.Client.Spaces.CreateAsync("a");
        Assert.Null(await Space.Keys.GetAsync("k"));
    }

    [Fact]
    public async Task A_replica_that_has_lost_its_data_is_replaced()
    {
        var node = _cluster.With(_created);
        await node.StopAsync();
        var lost = SpaceCluster.FoldersOf(node, "a").Single();
        Directory.Delete(lost, recursive: true);
        await node.StartAsync();

        await Eventually.HoldsAsync("a new replica has settled", async () =>
            SpaceCluster.FoldersOf(node, "a") is [var only] && only != lost && await _cluster.FindAsync("a") is { Warnings: [] });
        using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        Assert.Equal("v", $"{(await client.InSpace("a").Keys.GetAsync("k", ReadLevel.Local))?.Value}");
    }

    [Fact]
    public async Task Read_models_are_those_of_the_space_and_follow_it_to_another_node()
    {
        await Space.Topics.PublishAsync("t", NewEvent.Of("type", "key", new { id = "x" }));
        var joining = _cluster.Without(_created);

        await MemberCommands.ToolAsync(0, "member", "drain", _created.Nodes[0], "--endpoints", _cluster.Endpoints);

        using var client = new ActorClusterClient(joining.Client, ServedNode.Patience);
        Assert.Contains(joining.Node.Name.Name, (await _cluster.FindAsync("a")).Nodes);
        Assert.Single((await client.InSpace("a").QueryAsync("SELECT * FROM totals")).Rows);
        Assert.Empty((await client.QueryAsync("SELECT * FROM totals")).Rows);
        var refused = await Assert.ThrowsAsync<ActorClusterException>(() => client.Spaces.DrainAsync(_created.Nodes[1]));
        Assert.Contains("add a member first", refused.Message);
    }

    [Theory]
    [InlineData("save")]
    [InlineData("salvage")]
    public async Task A_backup_restores_all_spaces_on_other_nodes(string verb)
    {
        await _cluster.Client.Spaces.CreateAsync("b");
        await _cluster.Client.InSpace("b").Keys.PutAsync("k", new byte[1_200_000]);
        await _cluster.WhenAsync("b", SpaceState.Asleep);
        var file = Path.Combine(_cluster.Nodes[0].Folder, "all.backup");
        string[] source = ["--endpoints", _cluster.Endpoints];
        if (verb == "salvage")
        {
            await Task.WhenAll(_cluster.Nodes.Select(node => node.StopAsync()));
            source = [.. _cluster.Nodes.SelectMany(node => new[] { "--from", node.Node.Settings.DataDirectory })];
            var one = _cluster.Without(_created).Node.Settings.DataDirectory;
            var partial = await MemberCommands.ToolAsync(2, "snapshot", verb, file, "--from", one);
            Assert.Contains("space 'a' is on", partial.Error);
        }

        await MemberCommands.ToolAsync(0, ["snapshot", verb, file, .. source]);
        var restored = new SpaceCluster { Count = 1 };
        try
        {
            await restored.StartAsync(node => MemberCommands.ToolAsync(0, "snapshot", "restore", file, "--data", node.Folder));
            Assert.InRange(await restored.Client.InSpace("a").Keys.PutAsync("next", "v"), 1_000_000_000, long.MaxValue);
            Assert.Equal("v", $"{(await restored.Client.InSpace("a").Keys.GetAsync("k"))?.Value}");
            Assert.Equal(1_200_000, (await restored.Client.InSpace("b").Keys.GetAsync("k"))?.Value.Span.Length);
        }
        finally
        {
            await restored.DisposeAsync();
        }
    }

    private static IEnumerable<Replica> AwakeAt(ServedNode node) => node.Node.Replica.Node.Replicas.Where(each => !each.IsDefault);
}
