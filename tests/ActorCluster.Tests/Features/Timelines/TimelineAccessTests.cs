using ActorCluster.Tests.Duties;
using Xunit;

namespace ActorCluster.Tests.Timelines;

public sealed class TimelineAccessTests
{
    private const string OfEvent = "GET /v1/topics/{topic=open}/events/{offset=1}/timeline";

    [Fact]
    public async Task A_restricted_user_finds_nothing_through_a_link_that_they_could_not_read()
    {
        await using var node = await RouteNode.StartAsync();
        await CommitAsync(node);
        foreach (var name in new[] { "+topics/open", "+workflows/open", "open-key" })
        {
            await node.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", $"{{name:'eve',perm:{{permType:'READ',key:<{name}>}}}}");
        }

        var whole = await node.RequireAsync(OfEvent);
        string[] secrets = ["cause", "group", "key", "topic", "flow", "delay", "signal", "reason", "saga"];
        Assert.All(secrets, secret => Assert.Contains($"secret-{secret}", whole));
        foreach (var way in new[] { OfEvent, "GET /v1/workflows/{id=w}/timeline" })
        {
            var seen = (await AskAsync(way)).Text;
            Assert.All(["open #1", "open w", "open-key", "\"isRestricted\":true"], shown => Assert.Contains(shown, seen));
            Assert.DoesNotContain("secret", seen);
            Assert.DoesNotContain("redrive", seen);
        }

        const string member = "{name:'eve',perm:{permType:'WRITE',key:<+groups/open/group>}}";
        await node.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", member);
        Assert.Contains("\"action\":\"redrive\"", (await AskAsync(OfEvent)).Text);

        Assert.Equal(403, (await AskAsync("GET /v1/workflows/{id=secret-id}/timeline")).Status);
        Assert.Equal(403, (await AskAsync(OfEvent.Replace("open", "secret-topic"))).Status);
        Assert.Equal(404, (await AskAsync(OfEvent.Replace("=1", "=99"))).Status);
        Assert.Equal(400, (await AskAsync(OfEvent.Replace("=1", "=first"))).Status);

        Task<Reply> AskAsync(string way) => node.Calls.SendAsync(new(Effect.Given, "", way, "", "{}"), "eve", null);
    }

    private static async Task CommitAsync(RouteNode node)
    {
        await node.RequireAsync("POST /v1/workflows", "{id:'earlier',name:'hidden'}");
        await node.RequireAsync("POST /v1/topics/{topic=secret-cause}/events", "{data:1}");
        await node.RequireAsync("POST /v1/topics/{topic=secret-cause}/groups/{group=secret-group}/receive", "{member:'m'}");
        await node.RequireAsync("POST /v1/commit", """
            {acknowledge:{topic:'secret-cause',group:'secret-group',member:'m',generation:1,offset:1,delivery:1},
            put:[{key:'open-key',value:1},{key:'secret-key',value:1}],
            startWorkflows:[{name:'open',id:'w'},{name:'secret-flow',id:'secret-id'}],
            raiseEvents:[{id:'earlier',name:'secret-signal'}],
            publish:[{topic:'open',events:[{data:1}]},{topic:'secret-topic',events:[{data:1}]},
            {topic:'open',delayMs:86400000,events:[{data:'secret-delay'}]}]}
            """.ReplaceLineEndings(""));
        await node.RequireAsync("POST /v1/topics/{topic=open}/groups/{group}/receive", "{member:'m'}");
        await node.RequireAsync(
            "POST /v1/topics/{topic=open}/groups/{group}/dead-letter", "{member:'m',generation:1,offsets:[1],reason:'secret-reason'}");
        await node.RequireAsync("POST /v1/topics/{topic=open}/groups/{group=sagas}/receive", "{member:'m'}");
        var saga = Convert.ToBase64String("""{"name":"secret-saga","steps":[{"name":"step","sleep":"1d"}]}"""u8);
        await node.RequireAsync("POST /v1/commands", """
            {operations:[{topicChange:{topic:'open',group:'sagas',settle:{member:'m',generation:2,offsets:[1]}}},
            {startSaga:{id:'s',definition:'secret-saga',definitionJson:'SAGA'}}]}
            """.Replace("SAGA", saga).ReplaceLineEndings(""));
    }
}
