using ActorCluster.Core.Workflows;
using ActorCluster.Tests.Duties;
using Google.Protobuf;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows;

public sealed class FirstTurnAccessTests
{
    [Fact]
    public async Task Only_a_user_who_may_run_a_worker_can_send_the_turn_of_a_start()
    {
        await using var node = await RouteNode.StartAsync();
        await node.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", "{name:'eve',perm:{permType:'READWRITE',key:<+workflows/flow>}}");
        await node.RequireAsync("POST /v1/workflows", "{id:'first',name:'flow'}");
        var item = P.WorkItem.Parser.ParseJson(await node.RequireAsync("/TaskHubSidecarService/GetWorkItems"));
        var stream = WorkToken.Parse(item.CompletionToken)!.Value with { Lease = 0 };
        var response = new P.OrchestratorResponse { Actions = { new P.OrchestratorAction { ScheduleTask = new() { Name = "early" } } } };
        var defaults = (int)item.OrchestratorRequest.Properties["actorcluster-defaults"].NumberValue;
        var number = 0;

        // A turn that arrives late is dropped for anybody.
        await Eventually.HoldsAsync("root's turn is taken", async () =>
        {
            Assert.False(await TakesTurnAsync("eve"));
            return await TakesTurnAsync(RouteNode.Root);
        });
        Assert.False(await TakesTurnAsync("eve"));

        async Task<bool> TakesTurnAsync(string user)
        {
            var (id, unixMs) = (++number, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 100);
            var turn = $"{{stream:'{stream}',unixMs:{unixMs},defaults:{defaults},response:'{response.ToByteString().ToBase64()}'}}";
            var commit = $"{{startWorkflows:[{{name:'flow',id:'{id}'}}],firstTurn:{turn}}}";
            var reply = await node.Calls.SendAsync(new(Effect.Given, "", "/actorcluster.commits.Commits/Commit", "", commit), user, null);
            Assert.True(reply.Status == 0, $"{reply}");
            return (await node.RequireAsync($"GET /v1/workflows/{{id={id}}}/steps")).Contains("early");
        }
    }
}
