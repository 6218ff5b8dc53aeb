using ActorCluster.Core.Workflows;
using ActorCluster.MultiNode.Tests.Access;
using Grpc.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Workflows.Protocol.RawWorker;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.MultiNode.Tests.Workflows.Protocol;

/// <summary>One node with authentication on, and a worker that may write only the keys under "own/" and the topic "own".</summary>
public sealed class TaskHubTests(TaskHubTests.Hub hub) : IClassFixture<TaskHubTests.Hub>
{
    [Fact]
    public async Task An_idle_stream_gets_pings()
    {
        using var worker = await hub.ConnectAsync("idle");
        Assert.NotNull((await worker.ReadAsync()).HealthPing);
    }

    [Fact]
    public async Task A_closed_stream_loses_its_activity_to_another_worker_and_the_first_result_counts()
    {
        using var first = await hub.ConnectAsync("moved");
        await first.StartAsync();
        await first.TurnAsync(Activity(0, "moved"));
        var late = await first.NextAsync();
        first.Dispose();
        using var second = await hub.ConnectAsync("moved");
        var again = await second.NextAsync();

        await second.CompleteAsync(late, "1");
        Assert.Equal(StatusCode.NotFound, (await Assert.ThrowsAsync<RpcException>(() => second.CompleteAsync(again, "2"))).StatusCode);
        Assert.Equal("1", (await second.TurnAsync(End())).NewEvents[^1].TaskCompleted.Result);
    }

    [Fact]
    public async Task A_restarted_instance_stays_in_its_task_hub()
    {
        using var client = await hub.ConnectAsync("restarter");
        await client.Hub.StartInstanceAsync(new() { InstanceId = "hosted", Name = "hosted" }, new Metadata { { "taskhub", "Production" } });
        await client.Hub.TerminateInstanceAsync(new() { InstanceId = "hosted" });
        await client.Hub.RestartInstanceAsync(new() { InstanceId = "hosted" });
        await client.Hub.StartInstanceAsync(new() { InstanceId = "unhosted", Name = "hosted" });

        var request = new P.GetWorkItemsRequest();
        request.WorkItemFilters = new() { Orchestrations = { new P.OrchestrationFilter { Name = "hosted" } } };
        using var staging = client.Hub.GetWorkItems(request, new Metadata { { "taskhub", "staging" } });
        var oldest = await staging.ResponseStream.ReadAllAsync().FirstAsync(item => item.HealthPing is null);
        Assert.Equal("unhosted", oldest.OrchestratorRequest.InstanceId);
    }

    [Fact]
    public async Task An_oversized_input_is_refused_and_an_oversized_result_fails_its_activity()
    {
        using var worker = await hub.ConnectAsync("large");
        var refused = await Assert.ThrowsAsync<RpcException>(() => worker.StartAsync(new string('x', (1 << 20) + 1)));
        await worker.StartAsync();
        await worker.TurnAsync(Activity(0, "large"));
        await worker.CompleteAsync(await worker.NextAsync(), new string('x', 5 << 20));

        Assert.Contains("max-payload-bytes allows 1048576", refused.Status.Detail);
        Assert.Equal(
            "activity 'large': bytes in the result: 5242880; actorcluster.workflows.max-payload-bytes allows 1048576",
            (await worker.TurnAsync(End())).NewEvents[^1].TaskFailed.FailureDetails.ErrorMessage);
    }

    [Fact]
    public async Task A_response_may_exceed_a_log_entry_and_a_long_history_is_streamed()
    {
        using var worker = await hub.ConnectAsync("long");
        await worker.StartAsync();
        await worker.TurnAsync(Enumerable.Range(0, 5).Select(id => Activity(id, "unserved", new string('x', 700_000))));
        await worker.Hub.RaiseEventAsync(new() { InstanceId = "long", Name = "go" });
        var turn = (await worker.NextAsync()).OrchestratorRequest;
        using var history = worker.Hub.StreamInstanceHistory(
            new() { InstanceId = "long", ExecutionId = turn.ExecutionId, ForWorkItemProcessing = true });
        List<int> ids = [];
        await foreach (var chunk in history.ResponseStream.ReadAllAsync())
        {
            ids.AddRange(chunk.Events.Select(each => each.EventId));
        }

        Assert.True(turn is { RequiresHistoryStreaming: true, PastEvents.Count: 0 });
        Assert.Equal([-1, -1, 0, 1, 2, 3, 4], ids);
    }

    [Fact]
    public async Task A_commit_has_the_permissions_of_its_worker()
    {
        string[] commits =
        [
            """[{"put":[{"key":"own/k","value":{"a":1}}],"publish":[{"topic":"own","events":[{"data":1}]}],"delete":null}]""",
            """{"put":[{"key":"own/never","value":"v"},{"key":"other","value":"v"}]}""",
            """{"publish":[{"topic":"other","events":[{"data":1}]}]}""",
            """{"conditions":[{"key":"own/missing","exists":true}],"put":[{"key":"own/never","value":"v"}]}""",
            """{"start":[{"definition":"order"}]}""",
            "no JSON",
        ];
        using var worker = await hub.ConnectAsync("commits");
        await worker.StartAsync();
        await worker.TurnAsync(commits.Select((json, id) => Activity(id, WorkflowNames.Commit, json)));
        var results = (await worker.TurnAsync(End())).NewEvents.Skip(1).ToList();

        Assert.Equal(
            [null, "permission_denied", "permission_denied", "conflict", "invalid", "invalid"],
            results.Select(each => each.TaskFailed?.FailureDetails.ErrorType));
        Assert.Equal("""{"revision":2,"batches":[{"topic":"own","firstOffset":1,"lastOffset":1}]}""", results[0].TaskCompleted.Result);
        Assert.Equal(2, hub.Served.Node.Replica.View.Machine.Revision);
    }

    [Fact]
    public async Task A_method_that_is_not_served_says_so()
    {
        using var root = new RawWorker(hub.Served, "none", hub.Served.Node.TokenOf("root"));
        var refused = await Assert.ThrowsAsync<RpcException>(async () => await root.Hub.CreateTaskHubAsync(new P.CreateTaskHubRequest()));
        Assert.Equal(StatusCode.Unimplemented, refused.StatusCode);
    }

    public sealed class Hub : IAsyncLifetime
    {
        internal ServedNode Served { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Served = await ServedNode.AloneAsync("actorcluster.workflows { ping-interval = 200ms, worker-grace = 50ms }");
            await Served.Node.EnableAuthAsync();
            string[] permissions = ["readwrite +workflows/*", "readwrite own/*", "write +topics/own"];
            await Served.Node.AddUserAsync("worker", permissions.Select(TestUsers.Permission));
        }

        public async Task DisposeAsync() => await Served.DisposeAsync();

        internal async Task<RawWorker> ConnectAsync(string name)
        {
            var worker = new RawWorker(Served, name, Served.Node.TokenOf("worker"));
            await worker.ConnectAsync();
            return worker;
        }
    }
}
