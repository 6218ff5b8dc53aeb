using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows;
using Google.Protobuf;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The commit of a workflow's step does what the commit of a handler does.</summary>
[Collection(nameof(WorkflowHost))]
public sealed class StepCommitTests(WorkflowHost host)
{
    private readonly string _key = $"{Guid.NewGuid():N}";

    [Fact]
    public async Task A_step_starts_signals_and_cancels_workflows_together_with_its_decision()
    {
        var signaled = await host.StartAsync(context => context.WaitForExternalEvent<int>("go"));
        var canceled = await host.StartAsync(CompensateAsync);
        var started = host.Declare(context => Task.FromResult(context.GetInput<JsonElement>()));

        var id = await host.StartAsync(context => context.CommitAsync("all", async commit =>
        {
            commit.StartWorkflow("test", 7, id: started).RaiseEvent(signaled, "go", 8).CancelWorkflow(canceled, "too late");
            return (await commit.UpdateAsync<Shelf>(_key, _ => [new Filled(9)]))!.Left;
        }));

        var ends = await Task.WhenAll(EndAsync(started), EndAsync(signaled), EndAsync(id));
        Assert.Equal([7, 8, 9], ends.Select(end => end.ReadOutputAs<int>()));
        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "undo"), ((await EndAsync(canceled)).RuntimeStatus, host.StepsOf(canceled)));
    }

    [Fact]
    public async Task A_step_whose_signal_finds_no_instance_starts_and_cancels_nothing()
    {
        var waiting = await host.StartAsync(CompensateAsync);
        var commit = new AtomicCommit().Put(_key, "1").StartWorkflow("test", id: _key).CancelWorkflow(waiting).RaiseEvent("missing", "go");

        var id = await host.StartAsync(context => CodeOfAsync(context, commit));

        Assert.Equal(ErrorCodes.NotFound, (await EndAsync(id)).ReadOutputAs<string>());
        Assert.Null(await host.Cluster.Keys.GetAsync(_key));
        Assert.Null(await host.Client.GetInstanceAsync(_key));
        Assert.Equal(OrchestrationRuntimeStatus.Running, (await host.GetAsync(waiting)).RuntimeStatus);
    }

    [Fact]
    public async Task Of_two_steps_of_one_turn_that_start_the_same_instance_one_fails()
    {
        var started = host.Declare(context => context.WaitForExternalEvent<int>("never"));

        var id = await host.StartAsync(context => Task.WhenAll(
            CodeOfAsync(context, new AtomicCommit().StartWorkflow("test", id: started)),
            CodeOfAsync(context, new AtomicCommit().Put(_key, "1").StartWorkflow("test", id: started))));

        Assert.Equal(["committed", ErrorCodes.Conflict], (await EndAsync(id)).ReadOutputAs<string[]>()!);
        Assert.Null(await host.Cluster.Keys.GetAsync(_key));
    }

    [Fact]
    public async Task A_start_without_an_ID_has_the_same_one_in_every_replay()
    {
        HashSet<string> seen = [];
        var id = await host.StartAsync(async context =>
        {
            var result = await context.CommitAsync(new AtomicCommit().StartWorkflow("unserved").StartWorkflow("unserved"));
            seen.UnionWith(result.WorkflowIds);
            return await context.WaitForExternalEvent<bool>("go");
        });
        await host.Client.RaiseEventAsync(id, "go", true);
        await EndAsync(id);

        Assert.Equal(2, seen.Count);
        await Assert.AllAsync(seen, async started =>
        {
            Assert.Equal(OrchestrationRuntimeStatus.Pending, (await host.GetAsync(started)).RuntimeStatus);
            await host.Client.TerminateInstanceAsync(started);
        });
    }

    [Fact]
    public async Task A_start_with_an_empty_ID_is_invalid_as_it_is_in_a_request()
    {
        var commit = new AtomicCommit().StartWorkflow("unserved", id: "");

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.CommitAsync(commit));
        var id = await host.StartAsync(context => CodeOfAsync(context, commit));

        Assert.Equal((ErrorCodes.Invalid, ErrorCodes.Invalid), (refusal.Code, (await EndAsync(id)).ReadOutputAs<string>()));
    }

    [Fact]
    public async Task A_step_signals_and_cancels_its_own_instance()
    {
        var id = await host.StartAsync(context => context.WithCompensationAsync(async undo =>
        {
            await context.CommitAsync(new AtomicCommit().RaiseEvent(context.InstanceId, "go", "undo"));
            var step = await context.WaitForExternalEvent<string>("go");
            undo.Add("undo", () => context.CallActivityAsync("step", step));
            await context.CommitAsync(new AtomicCommit().CancelWorkflow(context.InstanceId));
            return await context.WaitForExternalEvent<bool>("never");
        }));

        Assert.Equal((OrchestrationRuntimeStatus.Terminated, "undo"), ((await EndAsync(id)).RuntimeStatus, host.StepsOf(id)));
    }

    [Fact]
    public async Task The_commit_of_a_worker_of_the_previous_release_is_applied()
    {
        var message = new AtomicCommit().Put(_key, "1").Draft.ToRequest(ValueSerializer.Default).ToByteString().ToBase64();

        await EndAsync(await host.StartAsync(context => context.CallActivityAsync<JsonElement>("actorcluster.commit", message)));

        Assert.NotNull(await host.Cluster.Keys.GetAsync(_key));
    }

    [Fact]
    public async Task A_function_may_return_its_commit()
    {
        var id = await host.StartAsync(async context =>
        {
            await context.CommitAsync("note", commit => Task.FromResult(commit.Put(_key, "1")));
            return true;
        });

        Assert.True((await EndAsync(id)).ReadOutputAs<bool>());
        Assert.NotNull(await host.Cluster.Keys.GetAsync(_key));
    }

    [Fact]
    public async Task A_step_without_a_result_updates_an_aggregate_that_reads_its_events_offset()
    {
        var id = await host.StartAsync(async context =>
        {
            await context.UpdateAsync<Receipt>(_key, _ => [new Issued()]);
            return await context.CommitAsync("load", commit => commit.LoadAsync<Receipt>(_key));
        });

        Assert.Equal(new Receipt(Number: 1), (await EndAsync(id)).ReadOutputAs<Receipt>());
    }

    [Theory]
    [InlineData("forget")]
    [InlineData("start")]
    public async Task A_step_neither_forgets_a_stream_nor_starts_a_saga(string part)
    {
        await host.Cluster.Streams.Of<Shelf>().UpdateAsync(_key, _ => [new Filled(1)]);
        var commit = part == "forget" ? new AtomicCommit().Forget<Shelf>(_key) : new AtomicCommit().StartSaga("any", id: _key);

        var id = await host.StartAsync(context => CodeOfAsync(context, commit));

        Assert.Equal(ErrorCodes.Invalid, (await EndAsync(id)).ReadOutputAs<string>());
        Assert.NotNull((await host.Cluster.Streams.Of<Shelf>().LoadAsync(_key)).State);
    }

    [Fact]
    public async Task A_step_changes_as_many_streams_as_a_request()
    {
        var keys = Enumerable.Range(0, 1000).Select(number => $"{_key}-{number}").ToList();

        var id = await host.StartAsync(context => context.CommitAsync("fill", async commit =>
            (await commit.UpdateManyAsync<Shelf>(keys, (_, _) => [new Filled(1)])).Sum(shelf => shelf!.Left)));

        Assert.Equal(keys.Count, (await EndAsync(id)).ReadOutputAs<int>());
        Assert.Equal(1, (await host.Cluster.Streams.Of<Shelf>().LoadAsync(keys[^1])).Version);
    }

    private static Task<bool> CompensateAsync(TaskOrchestrationContext context) => context.WithCompensationAsync(undo =>
    {
        undo.Add("undo", () => context.CallActivityAsync("step", "undo"));
        return context.WaitForExternalEvent<bool>("never");
    });

    private static async Task<string> CodeOfAsync(TaskOrchestrationContext context, AtomicCommit commit)
    {
        try
        {
            await context.CommitAsync(commit);
            return "committed";
        }
        catch (ActorClusterException failure)
        {
            return failure.Code;
        }
    }

    private Task<OrchestrationMetadata> EndAsync(string id) => host.Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);

    [Topic("receipts")]
    private sealed record Issued;

    private sealed record Receipt(long Number)
    {
        public static Receipt Create(Issued issued, StreamEvent stored) => new(stored.Offset);
    }
}
