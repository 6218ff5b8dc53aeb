using ActorCluster.Client;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[Collection(nameof(WorkflowHost))]
public sealed class DecisionTests(WorkflowHost host)
{
    private readonly string _key = $"{Guid.NewGuid():N}";
    private int _decisions;

    private IAggregateStore<Shelf> Shelves => host.Cluster.Streams.Of<Shelf>();

    [Fact]
    public async Task A_replay_gets_the_recorded_result_and_does_not_decide_again()
    {
        await FillAsync(5);
        var id = await host.StartAsync(RunAsync);
        await FillAsync(100);
        await host.Client.RaiseEventAsync(id, "go", true);

        Assert.Equal(new Shelf(3), (await EndAsync(id)).ReadOutputAs<Shelf>());
        Assert.Equal((1, 103), (_decisions, await LeftAsync()));

        var own = host.Cluster.ExportWorkflowHistoriesAsync("test").Where(history => history.InstanceId == id);
        Assert.Equal(1, await WorkflowReplay.VerifyAsync(own, tasks => tasks.AddOrchestratorFunc("test", RunAsync)));
        Assert.Equal(1, _decisions);

        async Task<Shelf?> RunAsync(TaskOrchestrationContext context)
        {
            var after = await context.UpdateAsync(_key, Take(2), shelf => shelf);
            await context.WaitForExternalEvent<bool>("go");
            return after;
        }
    }

    [Theory]
    [InlineData(9, "True sold out")]
    [InlineData(0, "False no units")]
    public async Task A_refusal_by_the_decision_or_by_Apply_is_recorded_and_can_be_caught(int units, string expected)
    {
        await FillAsync(5);
        var id = await host.StartAsync(async context =>
        {
            try
            {
                await context.UpdateAsync(_key, Take(units));
                return "taken";
            }
            catch (DecisionRefusedException refusal)
            {
                await context.WaitForExternalEvent<bool>("go");
                return $"{refusal.Is<SoldOutException>()} {refusal.Message}";
            }
        });
        var decided = _decisions;
        await FillAsync(100);
        await host.Client.RaiseEventAsync(id, "go", true);

        Assert.Equal(expected, (await EndAsync(id)).ReadOutputAs<string>());
        Assert.Equal((decided, 105), (_decisions, await LeftAsync()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_step_decides_again_after_another_writer_and_returns_that_result(bool appends)
    {
        await FillAsync(5);
        var id = await host.StartAsync(context => context.CommitAsync("take", async commit =>
        {
            var shelf = await (appends ? commit.UpdateAsync(_key, Take(1)) : commit.LoadAsync<Shelf>(_key));
            await (shelf!.Left <= 5 ? Shelves.UpdateAsync(_key, "other", _ => [new Filled(10)]) : Task.CompletedTask);
            return shelf.Left;
        }));

        var expected = appends ? 14 : 15;
        Assert.Equal((expected, expected), ((await EndAsync(id)).ReadOutputAs<int>(), await LeftAsync()));
    }

    [Fact]
    public async Task A_hundred_instances_sell_the_stock_with_few_decisions()
    {
        await FillAsync(60);

        var ids = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => host.StartAsync(SellAsync, settles: false)));
        var ends = await Task.WhenAll(ids.Select(EndAsync));

        Assert.Equal((60, 0), (ends.Count(end => end.ReadOutputAs<bool>()), await LeftAsync()));
        Assert.Equal(60, (await Shelves.LoadAsync($"{_key}-sold")).State?.Left);
        Assert.InRange(_decisions, 100, 600);

        async Task<bool> SellAsync(TaskOrchestrationContext context)
        {
            await context.CallActivityAsync("step", "before");
            try
            {
                await context.CommitAsync("sell", async commit =>
                {
                    await commit.UpdateAsync<Shelf>($"{_key}-sold", _ => [new Filled(1)]);
                    await commit.UpdateAsync(_key, Take(1));
                });
                return true;
            }
            catch (DecisionRefusedException refusal) when (refusal.Is<SoldOutException>())
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task Parallel_steps_on_one_stream_decide_once_each_and_in_their_order()
    {
        await FillAsync(3);

        var id = await host.StartAsync(context =>
            Task.WhenAll(Enumerable.Range(0, 3).Select(_ => context.UpdateAsync(_key, Take(1), shelf => shelf!.Left))));

        Assert.Equal("[2,1,0]", (await EndAsync(id)).SerializedOutput);
        Assert.Equal(3, _decisions);
    }

    [Fact]
    public async Task A_step_goes_on_behind_one_that_is_refused()
    {
        await FillAsync(3);

        var id = await host.StartAsync(async context =>
        {
            var refused = context.UpdateAsync(_key, Take(4));
            return (await context.UpdateAsync(_key, Take(1), shelf => shelf!.Left), refused.IsFaulted).ToString();
        });

        Assert.Equal("(2, True)", (await EndAsync(id)).ReadOutputAs<string>());
    }

    [Fact]
    public async Task An_outage_in_the_function_is_no_refusal()
    {
        var id = await host.StartAsync(
            context => context.CommitAsync("read", _ => Interlocked.Increment(ref _decisions) == 1
                ? throw new ActorClusterException(ErrorCodes.Unavailable, "no leader")
                : Task.FromResult(7)),
            settles: false);
        await Eventually.HoldsAsync("the instance has ended", async () =>
        {
            await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
            return (await host.GetAsync(id)).IsCompleted;
        });

        Assert.Equal(7, (await EndAsync(id)).ReadOutputAs<int>());
    }

    [Theory]
    [InlineData("condition", ErrorCodes.Conflict)]
    [InlineData("saga", ErrorCodes.Invalid)]
    [InlineData("result", ErrorCodes.Invalid)]
    public async Task A_commit_that_can_never_be_applied_throws_and_changes_nothing(string mistake, string code)
    {
        await FillAsync(5);
        var id = await host.StartAsync(async context =>
        {
            try
            {
                return await context.CommitAsync("wrong", async commit =>
                {
                    await commit.UpdateAsync(_key, Take(1));
                    _ = mistake == "condition" ? commit.IfExists(_key) : mistake == "saga" ? commit.StartSaga("order", id: "1") : commit;
                    return new string('x', mistake == "result" ? 100_000 : 1);
                });
            }
            catch (ActorClusterException failure)
            {
                return failure.Code;
            }
        });

        Assert.Equal((code, 5), ((await EndAsync(id)).ReadOutputAs<string>(), await LeftAsync()));
    }

    [Fact]
    public async Task A_function_that_touches_nothing_has_its_result_recorded() =>
        Assert.Equal(7, (await EndAsync(await host.StartAsync(context => context.CommitAsync("none", _ => Task.FromResult(7)))))
            .ReadOutputAs<int>());

    [Fact]
    public async Task A_stream_that_cannot_be_loaded_is_no_refusal_and_the_step_waits_for_it()
    {
        await host.Cluster.AppendUncheckedAsync("shelves", _key, 0, [new NewEvent("FromALaterBuild", _key, "{}")]);
        var id = await host.StartAsync(
            context => context.UpdateAsync<Shelf, int>(_key, _ => [new Filled(1)], shelf => shelf!.Left), settles: false);
        await Eventually.HoldsAsync("the step is parked", async () =>
        {
            await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
            return (await host.ParkedAsync(id)).Count > 0;
        });

        await Shelves.EraseAsync(_key);
        await host.Node.Replica.WorkflowService.ExecuteAsync(new Core.Workflows.RetryParkedWork(id), default);

        Assert.Equal(1, (await EndAsync(id)).ReadOutputAs<int>());
    }

    [Fact]
    public async Task A_commit_cancels_a_workflow_once_and_only_with_its_other_parts()
    {
        await FillAsync(5);
        var id = await host.StartAsync(context => context.WithCompensationAsync(async undo =>
        {
            await context.UpdateAsync(_key, Take(2));
            undo.Add("put back", () => context.UpdateAsync<Shelf>(_key, _ => [new Filled(2)]));
            return await context.WaitForExternalEvent<bool>("never");
        }));
        var refused = new AtomicCommit().IfExists(_key).CancelWorkflow(id);
        await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.CommitAsync(refused));
        await host.Clock.SettleAsync();
        Assert.Equal(3, await LeftAsync());

        var cancel = new AtomicCommit().Publish("notes", new NewEvent("note", _key, "{}") { MessageId = _key })
            .CancelWorkflow(id, "too late").CancelWorkflow(_key);
        await host.Cluster.CommitAsync(cancel);

        var end = await EndAsync(id);
        Assert.Equal((OrchestrationRuntimeStatus.Terminated, 5), (end.RuntimeStatus, await LeftAsync()));

        // The repeat must not reach an instance that has started since.
        await host.Client.ScheduleNewOrchestrationInstanceAsync("unserved", new StartOrchestrationOptions(_key));
        Assert.True((await host.Cluster.CommitAsync(cancel)).IsRepeat);
        Assert.Equal(OrchestrationRuntimeStatus.Pending, (await host.GetAsync(_key)).RuntimeStatus);
        await host.Client.TerminateInstanceAsync(_key);
    }

    private Func<Shelf?, Filled[]> Take(int units) => shelf =>
    {
        Interlocked.Increment(ref _decisions);
        return shelf?.Left >= units ? [new(-units)] : throw new SoldOutException();
    };

    private Task FillAsync(int units) => Shelves.UpdateAsync(_key, _ => [new Filled(units)]);

    private async Task<int> LeftAsync() => (await Shelves.LoadAsync(_key)).State!.Left;

    private Task<OrchestrationMetadata> EndAsync(string id) => host.Client.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true);

    internal sealed class SoldOutException() : Exception("sold out");
}
