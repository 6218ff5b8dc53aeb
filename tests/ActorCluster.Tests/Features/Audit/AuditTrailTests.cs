using System.Text.Json;
using ActorCluster.Audit;
using ActorCluster.Client;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Hosting;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Tests.Duties;
using Xunit;
using static ActorCluster.Tests.Duties.RouteNode;

namespace ActorCluster.Tests.Audit;

public sealed class AuditTrailTests
{
    [Fact]
    public async Task Failed_logins_name_only_existing_users_and_a_flood_of_them_removes_no_change()
    {
        await using var served = await StartAsync("audit { max-records = 5, max-per-minute = 8 }");
        await SendAsync(served, null, "/etcdserverpb.Auth/Authenticate", "{name:'ann',password:'hunter2'}");
        await SendAsync(served, null, "POST /ui/api/login", "{user:'hunter2',password:'ann'}");
        await SendAsync(served, "hunter2", "DELETE /v1/topics/t");
        await SendAsync(served, null, "/etcdserverpb.KV/Range", "{key:<k>}");
        using var kafka = await ConnectAsync(served, "hunter2");

        var denied = await SearchAsync(served, "action=login&outcome=denied");
        string[] expected = ["(anonymous) grpc", "(unknown) http", "(unknown) http", "(unknown) kafka", "ann grpc"];
        Assert.Equal(expected, denied.Select(each => $"{each.User} {each.Protocol}").Order(StringComparer.Ordinal));
        Assert.DoesNotContain("hunter2", await served.RequireAsync("GET /v1/audit"));

        for (var i = 0; i < 50; i++)
        {
            await SendAsync(served, "hunter2", "/etcdserverpb.Auth/UserAdd");
        }

        var stored = await Eventually.GetAsync("all records are stored", async () =>
            served.ReplicaOf(null).Audit.Waiting() is [] ? await served.ReplicaOf(null).StoredAuditAsync() : null);
        Assert.Equal(5, stored.Count(each => each.Outcome == AuditOutcome.Denied));
        Assert.Equal(3, stored.Count(each => each.Change.Action == "user.add"));
    }

    [Fact]
    public async Task A_space_has_its_own_trail_for_its_administrator_even_when_its_quota_is_full()
    {
        await using var served = await StartAsync();
        await served.RequireAsync("POST /v1/topics/t/events?envelope=true", "{events:[{key:'bo',data:1}],expectedVersions:{bo:0}}", Named);
        await served.FillQuotaAsync();
        await served.RequireAsync("DELETE /v1/topics/t/stream?key=bo", space: Named);
        Assert.Equal(403, (await SendAsync(served, "ann", "GET /v1/audit", space: Named)).Status);

        var role = Core.Spaces.SpaceRoles.AdministratorOf(Named);
        await served.RequireAsync("/etcdserverpb.Auth/RoleAdd", $"{{name:'{role}'}}");
        await served.RequireAsync("/etcdserverpb.Auth/UserGrantRole", $"{{user:'ann',role:'{role}'}}");
        var records = await SearchAsync(served, "", "ann", Named);
        Assert.Equal(
            ["shop ann access GET /v1/audit", "shop root stream.erase t"],
            records.Select(each => $"{each.Space} {each.User} {each.Action} {each.Target}").Order());
        Assert.Equal(403, (await SendAsync(served, "ann", "GET /v1/audit")).Status);

        await served.RequireAsync("DELETE /v1/spaces/other?dryRun=true");
        Assert.Empty(await SearchAsync(served, "action=space.delete"));
    }

    [Fact]
    public async Task Commands_transactions_the_gateway_and_Kafka_hide_no_change_and_no_denial()
    {
        await using var served = await StartAsync();
        var before = await served.ReplicaOf(null).AuditAsync();
        await served.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", "{name:'eve',perm:{key:<k>}}");
        await served.RequireAsync("POST /v1/commands", "{operations:[{put:{key:<k>}},{auth:{kind:'GRANT_ROLE',user:'ann',role:'root'}}]}");
        await served.RequireAsync("POST /v3/kv/txn", "{success:[{request_delete_range:{key:<k>,range_end:<l>}}]}");
        Assert.Equal(403, (await SendAsync(served, "eve", "POST /v3/kv/range", "{key:<k>}", Named)).Status);
        using var root = await ConnectAsync(served, Root);
        await root.SendAsync(KafkaCase.Preparation[0]);
        var reset = new OffsetCommitRequest("g", -1, "", null, 0, [new("t", [new(0, 0)])]);
        await root.SendAsync(new(Effect.Writes, 8, 5, typeof(OffsetCommitResponse), _ => reset));
        await root.SendAsync(KafkaCase.Preparation[0]);
        using var eve = await ConnectAsync(served, "eve");
        await eve.SendAsync(KafkaCase.Produce);
        await eve.SendAsync(KafkaCase.All.Single(sample => sample.Response == typeof(DeleteTopicsResponse)));

        string[] expected =
        [
            "root Succeeded role.grant-permission read for 'k' to eve",
            "root Succeeded user.grant-role root to ann",
            "root Succeeded keys.delete the prefix 'k'",
            "eve Denied access POST /etcdserverpb.KV/Range",
            "root Succeeded topic.create t",
            "root Succeeded group.set-offsets g",
            "root Failed topic.create t",
            "eve Denied access ProduceRequest t",
            "eve Denied topic.delete t",
        ];
        var records = (await served.ReplicaOf(null).AuditAsync()).Except(before).Where(each => each.Change.Action != "login");
        Assert.Equal(expected, records.Select(each => $"{each.Caller.User} {each.Outcome} {each.Change.Text()}"));
    }

    [Fact]
    public async Task A_record_has_the_changed_settings_and_the_reason_but_no_secret_and_no_payload()
    {
        await using var served = await StartAsync();
        var before = await served.ReplicaOf(null).AuditAsync();
        await served.RequireAsync("PUT /v1/topics/t", "{maxEvents:5}");
        await served.RequireAsync($"PATCH /v1/topics/t?reason={Uri.EscapeDataString("für 李 & Co")}", "{maxAgeMs:1000}");
        await served.RequireAsync("PATCH /v1/topics/t", "{maxAgeMs:0}");
        const string hook = "{webhook:{url:'https://hooks.invalid/hunter2?a=hunter2',secret:'hunter2'},filter:{keyPrefix:'ü'}}";
        await served.RequireAsync("PATCH /v1/topics/t/groups/g", hook);
        await served.RequireAsync("POST /v1/topics/t/groups/g/seek", "{to:'last'}");
        await served.RequireAsync("PUT /v1/schedules/s", "{cron:'0 0 1 1 *',workflow:{name:'order',input:'hunter2'}}");
        await served.RequireAsync("POST /v1/workflow-limits/activity/a", "{perSecond:0.5}");
        await served.RequireAsync("POST /v1/workflows", "{id:'w',name:'order'}");
        await served.RequireAsync("/TaskHubSidecarService/SuspendInstance", "{instanceId:'w',reason:'fraud check'}");
        await served.RequireAsync("/TaskHubSidecarService/TerminateInstance", "{instanceId:'w',output:'hunter2'}");
        await served.RequireAsync("POST /v1/breakers/bank/isolate?reason=outage");
        using var kafka = await ConnectAsync(served, Root);
        var retention = new AlterConfigsRequest<ConfigChange>([new(2, "t", [new("retention.ms", 0, "2000")])], false);
        await kafka.SendAsync(new(Effect.Writes, 44, 0, typeof(AlterConfigsResponse), _ => retention));

        string[] expected =
        [
            "topic.configure | maxEvents=5, others=default | ",
            "topic.configure | maxAgeMs=1000 | für 李 & Co",
            "topic.configure | maxAgeMs=0 | ",
            "group.configure | webhook=https://hooks.invalid, cloudEvents=false, filter.keyPrefix=ü | ",
            "group.seek | to=last | ",
            "schedule.put | cron=0 0 1 1 *, workflow=order, overlap=allow, missed=once | ",
            "workflow-limit.set | perSecond=0.5 | ",
            "workflow.suspend |  | fraud check",
            "workflow.terminate |  | ",
            "breaker.isolate |  | outage",
            "topic.configure | retention.ms=2000 | ",
        ];
        var records = (await served.ReplicaOf(null).AuditAsync()).Except(before);
        var changes = records.Select(each => each.Change).Where(each => each.Action != "login");
        Assert.Equal(expected, changes.Select(each => $"{each.Action} | {each.Details} | {each.OperatorReason}"));
        Assert.DoesNotContain("hunter2", await served.RequireAsync("GET /v1/audit"));
    }

    [Fact]
    public async Task Changes_that_differ_only_in_a_hidden_value_or_in_their_start_have_their_own_records()
    {
        await using var served = await StartAsync();
        const string events = "{events:[{key:'a',data:1},{key:'b',data:1}],expectedVersions:{a:0,b:0}}";
        await served.RequireAsync("POST /v1/topics/t/events?envelope=true", events);
        await served.RequireAsync("PUT /v1/topics/idle");
        var before = await served.ReplicaOf(null).AuditAsync();
        await served.RequireAsync("DELETE /v1/topics/t/stream?key=a");
        await served.RequireAsync("DELETE /v1/topics/t/stream?key=b");
        await served.RequireAsync("PATCH /v1/topics/idle/groups/hook", "{webhook:{url:'https://hooks.invalid/a',secret:'one'}}");
        await served.RequireAsync("PATCH /v1/topics/idle/groups/hook", "{webhook:{url:'https://hooks.invalid/b',secret:'two'}}");
        await served.RequireAsync("PUT /v1/schedules/s", "{cron:'0 0 1 1 *',workflow:{name:'order',input:'a'}}");
        await served.RequireAsync("PUT /v1/schedules/s", "{cron:'0 0 1 1 *',workflow:{name:'order',input:'b'}}");
        await served.RequireAsync("PUT /v1/topics/t/groups/g?from=first", "{maxAttempts:2}");
        await served.RequireAsync("PUT /v1/topics/t/groups/g?from=last", "{maxAttempts:2}");

        var records = (await served.ReplicaOf(null).AuditAsync()).Except(before).Where(each => each.Change.Action != "login").ToList();
        Assert.Equal(Enumerable.Repeat(1L, 8), records.Select(each => each.Count));
        Assert.StartsWith("from=last, ", records[^1].Change.Details, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_user_who_has_ended_or_purged_a_workflow_is_recorded_for_that()
    {
        await using var served = await StartAsync();
        await served.RequireAsync("POST /v1/workflows", "{id:'running',name:'order'}", Named);
        await served.RequireAsync("POST /v1/workflows", "{id:'ended',name:'order'}", Named);
        await served.RequireAsync("POST /v1/workflows/ended/terminate", space: Named);
        await SendAsync(served, "ann", "/TaskHubSidecarService/TerminateInstance", "{instanceId:'ended'}", Named);
        await served.RequireAsync("/TaskHubSidecarService/PurgeInstances", "{instanceBatch:{instanceIds:['running','ended','no']}}", Named);

        var records = await SearchAsync(served, "outcome=succeeded", space: Named);
        Assert.Equal(
            ["root workflow.purge ended", "root workflow.terminate ended"],
            records.Select(each => $"{each.User} {each.Action} {each.Target}").Order());
    }

    [Fact]
    [Long]
    public async Task A_member_that_removes_itself_is_named_in_the_record_that_the_others_keep()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var leader = await cluster.LeaderAsync();
        var leaving = cluster.Nodes.First(node => node != leader);
        using var client = leaving.CreateClient();

        // The node may stop before it responds.
        var failure = await Record.ExceptionAsync(() => client.Members.RemoveAsync(leaving.Name.Name));
        await Eventually.HoldsAsync($"the record names the member {failure?.Message}", async () =>
            (await leader.Replica.StoredAuditAsync()).Exists(record => record.Change.Text() == $"member.remove {leaving.Name}"));
    }

    [Fact]
    [Long]
    public async Task A_graceful_stop_stores_the_sum_of_a_flood()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "audit.max-per-minute = 1");
        var node = cluster.Nodes[0];
        await Eventually.HoldsAsync("the format is agreed", () => node.Replica.Formats.CanUseAsync(LogFormat.Known, default).AsTask());
        for (var i = 0; i < 10; i++)
        {
            node.Replica.Audit.AddThrottled(node.Replica.Audit.Create(AuditCaller.Host, new("login"), AuditOutcome.Denied));
        }

        await node.StopAsync();
        await cluster.StartNodesAsync([node.Name]);
        var stored = (await cluster.Nodes[0].Replica.StoredAuditAsync()).ToLookup(record => record.Change.Action);
        Assert.Equal(10, stored["login"].Sum(record => record.Count));
    }

    [Fact]
    [Long]
    public async Task A_record_expires()
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "audit.retention = 1s");
        var replica = cluster.Nodes[0].Replica;
        var record = replica.Audit.Create(AuditCaller.Host, new("due"), AuditOutcome.Succeeded);
        replica.Audit.Add(record);
        replica.Audit.Add(record with { Id = record.Id with { AtUnixMs = record.Id.AtUnixMs + 3_600_000 }, Change = new("kept") });

        await Eventually.HoldsAsync("one record is left", async () => await replica.StoredAuditAsync() is [{ Change.Action: "kept" }]);
    }

    [Fact]
    [Long]
    public async Task Records_of_the_host_wait_for_a_leader_and_then_reach_every_member()
    {
        await using var cluster = await LocalCluster.StartAsync("");
        var leader = await cluster.LeaderAsync();
        var survivor = cluster.Nodes.First(node => node != leader);
        using var client = survivor.CreateClient();
        await client.Auth.AddRoleAsync("clerk");
        var others = cluster.Nodes.Where(node => node != survivor).ToList();
        foreach (var node in others)
        {
            await cluster.KillAsync(node);
        }

        await Eventually.HoldsAsync("no leader is known", () => survivor.Replica.Group.Leader is null);
        using var http = new HttpClient(survivor.CreateTransport());
        (await http.PostAsync("http://localhost/v1/breakers/bank/isolate", null)).EnsureSuccessStatusCode();
        Assert.Single(await survivor.Replica.StoredAuditAsync());
        Assert.Equal(2, (await survivor.Replica.AuditAsync()).Count);

        await cluster.StartNodesAsync(others.Select(node => node.Name));
        foreach (var node in cluster.Nodes)
        {
            var records = await Eventually.GetAsync($"{node.Name} has both records", async () =>
                await node.Replica.StoredAuditAsync() is [_, { Outcome: AuditOutcome.Succeeded }] both ? both : null);
            Assert.Equal(["role.add clerk", "breaker.isolate bank"], records.Select(record => record.Change.Text()));
            Assert.All(records, record => Assert.Equal(AuditCaller.Host, record.Caller));
        }
    }

    private static Task<Reply> SendAsync(RouteNode served, string? user, string way, string body = "{}", string? space = null) =>
        served.Calls.SendAsync(new(Effect.Given, "", way, "", body), user, space);

    private static async Task<AuditEntry[]> SearchAsync(RouteNode served, string query, string user = Root, string? space = null)
    {
        var reply = await SendAsync(served, user, $"GET /v1/audit?{query}", space: space);
        Assert.True(reply.Status == 0, reply.Text);
        return JsonSerializer.Deserialize<AuditReply>(reply.Text, JsonSerializerOptions.Web)!.Records;
    }

    private static async Task<KafkaCalls> ConnectAsync(RouteNode served, string user)
    {
        var calls = new KafkaCalls(served.KafkaPort);
        foreach (var step in KafkaCase.LoginOf(user))
        {
            await calls.SendAsync(step);
        }

        return calls;
    }
}
