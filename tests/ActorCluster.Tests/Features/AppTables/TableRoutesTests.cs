using ActorCluster.AppTables;
using ActorCluster.Client.Messages;
using ActorCluster.Tests.Duties;
using Xunit;

namespace ActorCluster.Tests.AppTables;

public sealed class TableRoutesTests
{
    private const string Id = "0123456789abcdef0123456789abcdef";
    private const string Shop = RouteNode.Named;
    private const string Report = $"PUT /v1/topics/orders/tables/{Id}";
    private const string Tables = "GET /v1/tables";

    [Fact]
    public async Task A_report_shows_only_to_readers_of_its_topic_and_space_and_an_erased_key_is_left_out()
    {
        await using var node = await RouteNode.StartAsync();
        await node.RequireAsync("POST /v1/topics/orders/events?envelope=true",
            "{events:[{key:'bob',data:1},{key:'secret-key',data:2},{key:'eve',data:3}],expectedVersions:{bob:0}}", Shop);
        var parked = $"parkedHashes:[{TableReport.HashOf("secret-key")}],parkedStreams:[{{key:'secret-key',error:'secret-error'}}]";
        await node.RequireAsync(Report, $"{{name:'Orders',context:'Db',state:'idle',position:2,lastOffset:3,{parked}}}", Shop);

        // ann may read the whole space, but does not administer it.
        Assert.Contains("""{"key":"secret-key","error":"secret-error"}""", await ReadAsync(Tables, RouteNode.Root));
        Assert.Contains("""{"key":"secret-key","error":null}""", await ReadAsync(Tables, "ann"));
        Assert.Contains("secret-error", await ReadAsync(TimelineOf(2), RouteNode.Root));
        Assert.DoesNotContain("secret-error", await ReadAsync(TimelineOf(2), "ann"));
        foreach (var (offset, state) in new[] { (1, "done"), (2, "parked"), (3, "waiting") })
        {
            var timeline = await ReadAsync(TimelineOf(offset), "ann");
            Assert.Matches($"\"kind\":\"table\",\"title\":\"Orders\"[^}}]*\"state\":\"{state}\"", timeline);
        }

        await node.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", "{name:'eve',perm:{permType:'READ',key:<+spaces/shop/k>}}");
        Assert.DoesNotContain("Orders", await ReadAsync(Tables, "eve"));
        Assert.DoesNotContain("Orders", await ReadAsync("GET /ui/api/overview", "eve"));
        Assert.Contains("Table Orders has 1 parked stream", await ReadAsync("GET /ui/api/overview", "ann"));
        Assert.Contains("""{"tables":[],"spacesWithProblems":["shop"]}""", await node.RequireAsync(Tables));
        Assert.Matches("table_parked_streams.*table=\"Orders\".*space=\"shop\".* 1", await node.RequireAsync("GET /metrics"));
        Assert.DoesNotContain("Orders", (await SendAsync("GET /metrics", user: null, space: null)).Text);

        await node.RequireAsync("DELETE /v1/topics/orders/stream?key=secret-key", space: Shop);
        Assert.DoesNotContain("secret", await ReadAsync(Tables, RouteNode.Root));

        Task<Reply> SendAsync(string way, string? user, string? space) =>
            node.Calls.SendAsync(new(Effect.Given, "", way, "", "{}"), user, space);

        async Task<string> ReadAsync(string way, string user)
        {
            var reply = await SendAsync(way, user, Shop);
            Assert.True(reply.Status == 0, $"{way}: {reply}");
            return reply.Text;
        }
    }

    [Fact]
    public async Task Reports_are_bounded_and_requests_wait_for_a_silent_table_until_it_is_forgotten()
    {
        await using var node = await RouteNode.StartAsync();
        const string Valid = "name:'Days',context:'Db',state:'idle',position:0,lastOffset:0,isProjection:true";
        var hashes = string.Join(',', Enumerable.Range(0, TableReport.MaxParked + 1));
        foreach (var wrong in new[] { $"error:'{new string('x', 501)}'", $"parkedHashes:[{hashes}]", "parkedStreams:[null]", "progress:2" })
        {
            Assert.Equal(400, await StatusOfAsync(Report, $"{{{Valid},{wrong}}}"));
        }

        Assert.Equal(400, await StatusOfAsync("PUT /v1/topics/orders/tables/short", $"{{{Valid}}}"));
        Assert.Equal(404, await StatusOfAsync("POST /v1/topics/orders/tables/Days/rebuild"));
        await node.RequireAsync(Report, $"{{{Valid}}}");
        Assert.Equal(400, await StatusOfAsync("POST /v1/topics/orders/tables/Days/retry"));
        await node.RequireAsync("POST /v1/topics/orders/tables/Days/rebuild");

        // An idle table is silent only once an event has waited for it.
        var replica = node.ReplicaOf(null);
        var resting = Assert.Single(replica.KnownTables) with { Age = TimeSpan.FromHours(1) };
        var replies = new TableReplies(replica, new SetClock { Now = DateTimeOffset.UtcNow.AddHours(1) });
        Assert.True(await replies.OfAsync(resting, hidesErrors: false, default) is { State: "idle", Lag: 0, Requests: ["rebuild"] });
        await node.RequireAsync("POST /v1/topics/orders/events", "{data:1}");
        Assert.True(await replies.OfAsync(resting, hidesErrors: false, default) is { State: "silent", Lag: 1 });
        Assert.Equal(1, (await replies.OfAsync(resting with { State = TableState.Failing }, hidesErrors: false, default)).Lag);

        await node.RequireAsync($"PUT /v1/topics/orders/tables/{new string('a', 32)}", $"{{{Valid}}}");
        Assert.Equal(400, await StatusOfAsync("DELETE /v1/topics/orders/tables/Days"));
        await node.RequireAsync($"DELETE /v1/topics/orders/tables/{Id}");
        Assert.DoesNotContain(Id, await node.RequireAsync(Tables));
        Assert.Empty((await replies.OfAsync(resting, hidesErrors: false, default)).Requests);

        async Task<int> StatusOfAsync(string way, string body = "{}") =>
            (await node.Calls.SendAsync(new(Effect.Given, "", way, "", body), RouteNode.Root, space: null)).Status;
    }

    private static string TimelineOf(int offset) => $"GET /v1/topics/orders/events/{offset}/timeline";
}
