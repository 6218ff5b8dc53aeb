using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Replay;
using ActorCluster.Workflows.Worker;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>The turn after a decision, which runs before the decision is stored.</summary>
public sealed class FollowingTurnTests : ServiceDeployments
{
    private int _decisions;
    private int _runs;

    /// <summary>A busy machine can make any one turn too late, so the test repeats the workflow.</summary>
    [Theory]
    [InlineData(BeginsWith.Defaults10, 5)]
    [InlineData(BeginsWith.Today, 3)]
    public async Task Two_decisions_around_an_activity_take_these_entries(BeginsWith defaults, int entries)
    {
        await DeployServiceAsync(Tasks, defaults);
        var number = 0;

        await Eventually.HoldsAsync($"a workflow takes {entries} entries", async () =>
        {
            var before = await EntriesAsync();
            var end = await EndAsync(await StartAsync($"{++number}"));
            Assert.Equal($"{2 * number}", end.SerializedOutput);
            return await EntriesAsync() - before == entries;
        });

        Assert.Equal(number, await WorkflowReplay.VerifyAsync(Cluster.ExportWorkflowHistoriesAsync("flow"), Tasks));

        static void Tasks(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc("flow", async context =>
        {
            await FillAsync(context);
            await context.CallActivityAsync("step", "a");
            return await FillAsync(context);
        });
    }

    /// <summary>The first instance's turn may be too late to count anyway.</summary>
    [Fact]
    public async Task Nothing_follows_from_the_result_of_a_commit_that_has_lost_its_race()
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                var left = await context.CommitAsync("fill", async commit =>
                {
                    var shelf = await commit.UpdateAsync<Shelf>("cups", _ => [new Filled(1)]);
                    await (Interlocked.Increment(ref _decisions) == 1 ? FillElsewhereAsync() : Task.CompletedTask);
                    return shelf!.Left;
                });
                await context.CallActivityAsync("step", $"{left}");
            }),
            BeginsWith.Today);

        foreach (var id in new[] { "a", "b", "c" })
        {
            _decisions = 0;
            await StartAsync(id);
            await Clock.SettleAsync();
        }

        Assert.Equal("11, 22, 33", Steps);
    }

    [Fact]
    public async Task Replays_see_the_times_and_results_that_the_early_runs_have_seen()
    {
        await DeployServiceAsync(
            tasks => tasks.AddActivityFunc<string, string>("echo", (_, text) => text).AddOrchestratorFunc("flow", async context =>
            {
                var matches = 0;
                for (var step = 0; step < 10; step++)
                {
                    var left = await FillAsync(context);
                    var seen = $"{context.CurrentUtcDateTime:O} {context.NewGuid()} {left}";
                    matches += await context.CallActivityAsync<string>("echo", seen) == seen ? 1 : 0;
                }

                return matches;
            }),
            BeginsWith.Today);

        var ends = await Task.WhenAll(Enumerable.Range(0, 3).Select(async number => await EndAsync(await StartAsync($"{number}"))));

        Assert.All(ends, end => Assert.Equal("10", end.SerializedOutput));
    }

    [Fact]
    public async Task Code_between_two_decisions_runs_early_only_for_the_first_instance()
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                await FillAsync(context);
                Interlocked.Add(ref _runs, context.IsReplaying ? 0 : 1);
                return await FillAsync(context);
            }),
            BeginsWith.Today);

        foreach (var number in new[] { 1, 2, 3, 4 })
        {
            Assert.Equal($"{2 * number}", (await EndAsync(await StartAsync($"{number}"))).SerializedOutput);
        }

        Assert.InRange(_runs, 4, 5);
    }

    [Fact]
    public async Task Code_that_ends_after_a_decision_withdraws_its_open_wait_for_a_state()
    {
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                var wait = context.WaitUntilAsync<Shelf>("tea", shelf => shelf is not null);
                await Task.WhenAny(wait, context.CallActivityAsync("step", "a"));
                return await FillAsync(context);
            }),
            BeginsWith.Today);

        foreach (var id in new[] { "1", "2", "3" })
        {
            await StartAsync(id);
            await Clock.SettleAsync();
            Assert.Equal(id, (await Client.GetInstanceAsync(id, getInputsAndOutputs: true))!.SerializedOutput);
        }
    }

    /// <summary>The run on the first result is too slow, and responds only after the code has got the second result.</summary>
    [Fact]
    public async Task A_turn_that_is_sent_again_does_not_take_the_run_on_its_first_result()
    {
        using var hasSecondResult = new ManualResetEventSlim();
        using var hasResponded = new ManualResetEventSlim();
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context =>
            {
                var result = await context.UpdateAsync<Shelf, int>("cups", _ => [new Filled(1)], _ => ++_decisions);
                if (result > 1)
                {
                    hasSecondResult.Set();
                }

                (result > 1 ? hasResponded : hasSecondResult).Wait();
                return result;
            }),
            BeginsWith.Today,
            worker => worker.Services.AddBelowWorker(new FirstTurnFails())
                .Configure<GrpcDurableTaskWorkerOptions>(options => options.Interceptors.Add(new FollowerTap(hasResponded.Set))));

        Assert.Equal("2", (await EndAsync(await StartAsync())).SerializedOutput);
    }

    private static Task<int> FillAsync(TaskOrchestrationContext context) =>
        context.UpdateAsync<Shelf, int>("cups", _ => [new Filled(1)], shelf => shelf!.Left);

    private Task FillElsewhereAsync()
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(async () =>
            {
                using var other = Node.CreateClient();
                await other.Streams.Of<Shelf>().UpdateAsync("cups", _ => [new Filled(10)]);
            });
        }
    }

    private sealed class FirstTurnFails : Interceptor
    {
        private int _turns;

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation) =>
            request is P.OrchestratorResponse && Interlocked.Increment(ref _turns) == 1
                ? throw new RpcException(new(StatusCode.Unavailable, "no node responds"))
                : continuation(request, context);
    }

    private sealed class FollowerTap(Action hasResponded) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(request, context);
            if (request is P.OrchestratorResponse turn && EarlyTurns.IsFollower(turn.CompletionToken))
            {
                hasResponded();
            }

            return call;
        }
    }
}
