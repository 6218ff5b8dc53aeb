using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Spaces;
using ActorCluster.Tests.Client;
using ActorCluster.Tests.Harness;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>The operator's procedures, with nodes in this process and an archive in a folder.</summary>
public sealed class ArchiveCommandTests : ArchiveTestBase
{
    [Fact]
    public async Task A_deleted_topic_comes_back_in_a_paused_copy_and_in_a_drill()
    {
        var live = await StartWithShopAsync();
        await OrderAsync(live, "before");
        await live.Client.InSpace("shop").Topics.DeleteAsync("orders");
        await live.Client.InSpace("shop").Keys.PutAsync("last", "after");
        await WhenArchivedAsync(live);

        var histories = JsonElement.Parse(await RunAsync(0, "list", "-o", "json")).GetProperty("histories");
        var deletion = histories[1].GetProperty("operations").EnumerateArray().Single();
        Assert.Equal("delete topic 'orders'", deletion.GetProperty("operation").GetString());
        var drill = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder));
        await WhenArchivedAsync(drill);
        Assert.True(drill.Nodes[0].Node.Replica.Pause.IsPaused);
        Assert.Equal("after", await LastAsync(drill));

        var before = $"{deletion.GetProperty("indexBefore")}";
        await RunAsync(0, "restore-space", "copy", "--from-space", "shop", "--index", before, "-e", live.Endpoints);
        Assert.Equal("before", await LastAsync(live, "copy"));
        Assert.Single(await live.Client.InSpace("copy").Topics.ReadAsync("orders").ToListAsync());
        Assert.True((await live.FindAsync("copy")).IsPaused);
    }

    [Fact]
    public async Task A_deleted_topic_returns_to_production_and_only_its_unfinished_events_are_handled()
    {
        var live = await StartWithShopAsync(other: """
            actorcluster.read-models.sums {
              topic = orders, table = sums, key = id, columns { id { path = "@key", type = TEXT }, n { count = on } }
            }
            """);
        await LastAsync(live);
        var shop = live.Client.InSpace("shop");
        foreach (var key in new[] { "handled", "begun again", "waiting" })
        {
            await shop.AppendUncheckedAsync("orders", key, 0, [NewEvent.Of("old", key, new { n = 1 })]);
        }

        await Eventually.HoldsAsync("the read model has the events", () => CountsAsync(3));
        await shop.Topics.ConfigureGroupAsync("orders", "billing", new(), TopicStart.Offset(3));
        await shop.Topics.DeleteAsync("orders");
        await shop.AppendUncheckedAsync("orders", "begun again", 0, [NewEvent.Of("new", "begun again", new { n = 1 })]);
        await WhenArchivedAsync(live);
        var history = JsonElement.Parse(await RunAsync(0, "list", "-o", "json")).GetProperty("histories")[1];
        var before = $"{history.GetProperty("operations").EnumerateArray().Single().GetProperty("indexBefore")}";

        await RunAsync(0, "restore-space", "copy", "--from-space", "shop", "--index", before, "-e", live.Endpoints);
        await LastAsync(live, "copy");
        await ReportProjectionAsync();
        await live.Nodes[0].RunAsync("group", "create", "orders", "billing", "--space", "shop");
        await live.Nodes[0].RunAsync("topic", "export", "orders", PathOf("orders.jsonl"), "--space", "copy");
        var import = await live.Nodes[0].RunAsync("topic", "import", "orders", PathOf("orders.jsonl"), "--space", "shop");

        Assert.True(import is { ExitCode: 1, Output: "left out: begun again\n" }, import.ToString());
        Assert.Contains("2 of 3 events are imported", import.Error);
        Assert.Equal(["new begun again", "old handled", "old waiting"], await shop.Topics.ReadAsync("orders").Select(Text).ToListAsync());
        var received = shop.Topics.ReceiveAsync("orders", "billing").Take(2).Select(each => Text(each));
        Assert.Equal(["new begun again", "old waiting"], await received.ToListAsync());

        Assert.DoesNotContain("group 'billing'", import.Error);
        Assert.Contains("RebuildAsync(\"revenue\", from: 4)", import.Error);
        Assert.Contains("readmodel rebuild sums --force --space shop", import.Error);
        await Eventually.HoldsAsync("the read model stops", async () =>
            (await live.Nodes[0].RunAsync("readmodel", "list", "--space", "shop")).ToString().Contains("may have counted it already"));
        await live.Nodes[0].RunAsync("readmodel", "rebuild", "sums", "--force", "--space", "shop");
        await Eventually.HoldsAsync("the read model counts each event once", () => CountsAsync(3));

        static string Text(Event each) => $"{each.Type} {each.Key}";

        async Task<bool> CountsAsync(int events)
        {
            var query = await live.Nodes[0].RunAsync("query", "select 'events: ' || sum(n) as total from sums", "--space", "shop");
            return query.Output.Contains($"events: {events}");
        }

        Task ReportProjectionAsync()
        {
            var report = new { name = "revenue", context = "Db", state = "following", position = 3, lastOffset = 3, isProjection = true };
            var path = $"/v1/topics/orders/tables/{Guid.NewGuid():N}";
            var request = new ApiRequest(HttpMethod.Put, path, JsonSerializer.SerializeToUtf8Bytes(report));
            return live.Client.Calls.InSpace("shop").SendAsync(request, Repetition.Idempotent, CancellationToken.None);
        }
    }

    [Fact]
    [Long]
    public async Task A_promoted_standby_has_the_writes_of_all_leaders_and_the_primary_refuses_more()
    {
        var live = await StartWithShopAsync(count: 3, "base-every = 1s");
        var folder = PathOf("standby");
        Assert.Contains("folder of its own", await RunAsync(2, "standby", "--folder", Location));
        var standby = RunAsync(0, "standby", "--folder", folder);
        foreach (var node in live.Nodes)
        {
            await OrderAsync(live, node.Node.Name.Name);
            await node.StopAsync();
            await node.StartAsync();
            await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        }

        await LastAsync(live);
        await WhenArchivedAsync(live);
        await RunAsync(0, "verify");
        await Eventually.HoldsAsync("the standby follows", () => Directory.Exists(Path.Combine(folder, "histories")));
        var promoted = await StartAsync(3, prepare: node => RunAsync(0, "promote", "--folder", folder, "--data", node.Folder, "--resume"));
        await standby;
        Assert.Equal(3, await promoted.Client.InSpace("shop").Topics.ReadAsync("orders").CountAsync());

        await Eventually.HoldsAsync("the primary is paused", () => live.Nodes.All(node => node.Node.Replica.Pause.IsPaused));
        await live.Nodes[1].StopAsync();
        await live.Nodes[1].StartAsync();
        foreach (var node in live.Nodes)
        {
            await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
            await node.ShowsAsync("a standby was promoted");
            var refused = await node.RunAsync("register", "set", "r", "v", "--timeout", "2s");
            Assert.NotEqual(0, refused.ExitCode);
            Assert.Contains("a standby was promoted", await node.PostAsync("/v1/topics/late/events", """{"type":"t","data":1}"""));
        }
    }

    [Fact]
    [Long]
    public async Task The_last_writes_are_archived_before_a_deletion_and_before_a_stop()
    {
        var live = await StartWithShopAsync(settings: "every = 5m");
        await OrderAsync(live, "last");
        await live.Client.Spaces.DeleteAsync("shop");
        await RunAsync(0, "restore-space", "shop", "-e", live.Endpoints);
        Assert.Equal("last", await LastAsync(live));

        await OrderAsync(live, "at the stop");
        await live.Nodes[0].Node.StepAsideAsync();
        await live.Nodes[0].StopAsync();
        var restored = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder));
        Assert.Equal("at the stop", await LastAsync(restored));
    }

    [Fact]
    [Long]
    public async Task An_erasure_and_the_last_writes_of_a_replaced_space_do_not_wait_for_the_next_upload()
    {
        var live = await StartWithShopAsync(settings: "every = 5m");
        await OrderAsync(live, "archived");
        await live.Client.InSpace("shop").AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("type", "ann", 1)]);
        await WhenArchivedAsync(live);
        await live.Client.InSpace("shop").Streams.EraseAsync("people", "ann");
        await Eventually.HoldsAsync("the erasure is archived", async () => (await RunAsync(0, "list")).Contains("erase a stream"));
        var old = JsonElement.Parse(await RunAsync(0, "list", "-o", "json")).GetProperty("histories")[1].GetProperty("history");

        await OrderAsync(live, "last");
        await RunAsync(0, "restore-space", "shop", "--replace", "-e", live.Endpoints);
        await RunAsync(0, "restore-space", "copy", "--from-space", "shop", "--history", $"{old}", "-e", live.Endpoints);

        Assert.Equal("last", await LastAsync(live, "copy"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Long]
    public async Task Only_events_after_a_restore_get_new_webhook_ids(bool isOfCluster)
    {
        ConcurrentQueue<string> ids = [];
        await using var receiver = await ScriptedNode.StartAsync(HttpProtocols.Http1, call =>
        {
            ids.Enqueue($"{call.Request.Headers["webhook-id"]}");
            return Task.CompletedTask;
        });
        var cluster = await StartWithShopAsync();
        await OrderAsync(cluster, "before");
        await WhenArchivedAsync(cluster);
        if (isOfCluster)
        {
            cluster = await StartAsync(prepare: node => RunAsync(0, "restore", "--data", node.Folder, "--resume"));
        }
        else
        {
            await RunAsync(0, "restore-space", "shop", "--replace", "--resume", "-e", cluster.Endpoints);
        }

        await OrderAsync(cluster, "after");
        var topics = cluster.Client.InSpace("shop").Topics;
        await topics.ConfigureGroupAsync("orders", "g", new() { Webhook = new(new($"http://{receiver.Address}/"), "secret") });

        await Eventually.HoldsAsync("both events arrive", () => ids.Distinct().Count() == 2);
        Assert.Matches(@"^shop/orders/g/1 shop/orders/g@\d+/2$", string.Join(' ', ids.Distinct().Order(StringComparer.Ordinal)));
    }

    [Fact]
    [Long]
    public async Task An_outage_stops_no_write_and_its_lag_and_gap_reach_the_dashboard()
    {
        var live = await StartWithShopAsync();
        var node = live.Nodes[0];
        await live.Client.AppendUncheckedAsync("people", "ann", 0, [NewEvent.Of("type", "ann", 1)]);
        await WhenArchivedAsync(live);
        var beforeErasure = $"{node.Node.Replica.View.Machine.Applied.Index}";
        await BreakStoreAsync();

        await live.Client.Streams.EraseAsync("people", "ann");
        await OrderAsync(live, "in the outage");
        await node.ShowsAsync("the archive lags");
        await Eventually.HoldsAsync("the erasure ends", () => File.Exists(Path.Combine(node.Node.Settings.DataDirectory, "erased")));
        await node.StopAsync();
        FixStore();
        await node.StartAsync();
        await LastAsync(live);
        await node.ShowsAsync("the archive has a gap");
        await WhenArchivedAsync(live);

        Assert.Contains("after a gap", await RunAsync(0, "list"));
        Assert.Matches(@"(?m)^actorcluster_archive_gap_age_seconds", await node.GetAsync("/metrics"));
        Assert.Contains("without 1 events", await RunAsync(0, "restore", "--data", PathOf("d"), "--index", beforeErasure));
        var restored = await StartAsync(prepare: each => RunAsync(0, "restore", "--data", each.Folder));
        Assert.Equal("in the outage", await LastAsync(restored));
    }

    [Fact]
    [Long]
    public async Task A_space_that_wakes_without_a_write_uploads_nothing()
    {
        var live = await StartWithShopAsync(other: "actorcluster.spaces.sleep-after = 1s");
        await OrderAsync(live, "only");
        await Eventually.HoldsAsync("the space sleeps", () => live.Nodes[0].Node.Replica.Node.Replicas.Count() == 1);
        await WhenArchivedAsync(live);
        var objects = ObjectsOfShop();

        Assert.Equal("only", await LastAsync(live));
        await WhenArchivedAsync(live);

        Assert.Equal(objects, ObjectsOfShop());

        string[] ObjectsOfShop() =>
            [.. Directory.GetFiles(Location, "*", SearchOption.AllDirectories).Where(path => path.Contains("shop-")).Order()];
    }
}
