using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Transport;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Each workflow first gets a result that makes its history long, and takes steps until its code stays live.</summary>
[Collection(nameof(ActivityListener))] // A listener decides the sampling for the whole process.
public sealed class LiveExecutionTests : Deployments
{
    private const int LongResultLength = 70_000;
    private static readonly WorkflowSignal<int> Go = new("go");

    /// <summary>How often the code has begun.</summary>
    private int _runs;

    protected override string Hocon => "actorcluster.workflows.replay-every-turn = off";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_body_of_a_loop_runs_once_for_each_step(int workers)
    {
        var bodies = 0;
        for (var i = 0; i < workers; i++)
        {
            await DeployLongAsync(async context =>
            {
                for (var step = 0; step < 20; step++, bodies++)
                {
                    await Task.WhenAll(context.CallActivityAsync("step", "a"), context.CallActivityAsync("step", "b"));
                }

                return "done";
            });
        }

        Assert.Equal("done", await RunAsync());
        Assert.Equal(20, bodies);
        Assert.Equal(40, Done.Count);
    }

    [Fact]
    public async Task A_test_node_has_every_turn_replayed()
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddWorkflows(tasks => AddLong(tasks, EndAtOnce)));
        var client = host.Services.GetRequiredService<DurableTaskClient>();

        await client.WaitForInstanceCompletionAsync(await client.ScheduleNewOrchestrationInstanceAsync("flow"));

        Assert.InRange(_runs, 5, int.MaxValue);
    }

    [Fact]
    public async Task Decisions_waits_for_states_signals_and_timers_need_no_replay()
    {
        var runsBefore = 0;
        await DeployLongAsync(async context =>
        {
            runsBefore = runsBefore == 0 ? _runs : runsBefore;
            await context.UpdateAsync<Shelf>("s", _ => [new Filled(1)]);
            await context.WaitUntilAsync<Shelf>("s", shelf => shelf?.Left >= 3);
            await context.WaitForFirstSignalAsync(TimeSpan.FromDays(2), Go);
            await context.CreateTimer(TimeSpan.FromSeconds(1), CancellationToken.None);
            return "done";
        });
        await StartAsync();
        for (var i = 0; i < 2; i++)
        {
            await Clock.SettleAsync();
            await Cluster.CommitAsync(commit => commit.UpdateAsync<Shelf>("s", _ => [new Filled(1)]));
        }

        await Client.RaiseEventAsync("a", Go, 1);
        await Clock.SettleAsync();
        await Clock.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal("done", (await EndAsync()).ReadOutputAs<string>());
        Assert.Equal(runsBefore, _runs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_round_that_is_asked_for_before_a_step_still_begins(bool hasOptions)
    {
        await DeployLongAsync(async context =>
        {
            if (context.GetInput<string>() is null)
            {
                if (hasOptions)
                {
                    context.ContinueAsNew(new ContinueAsNewOptions { NewInput = "second" });
                }
                else
                {
                    context.ContinueAsNew("second");
                }

                await context.CallActivityAsync("step", "a");
                await context.CallActivityAsync("step", "b");
            }

            return context.GetInput<string>();
        });

        Assert.Equal("second", await RunAsync());
    }

    [Fact]
    public async Task A_cancel_interrupts_a_live_execution_and_runs_its_compensation()
    {
        await DeployLongAsync(context => context.WithCompensationAsync<string?>(async undo =>
        {
            undo.Add("refund", () => context.CallActivityAsync("step", "refund"));
            await context.WaitForFirstSignalAsync(Go);
            return "done";
        }));
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();

        Assert.NotEqual(OrchestrationRuntimeStatus.Completed, (await EndAsync()).RuntimeStatus);
        Assert.Equal("refund", Steps);
    }

    [Fact]
    public async Task A_cancel_reaches_the_handlers_of_a_live_execution()
    {
        await DeployLongAsync(async context =>
        {
            var thrown = await Record.ExceptionAsync(async () => await context.WaitForExternalEvent(Go));
            await context.CleanUpAsync(() => context.CallActivityAsync("step", thrown.GetType().Name));
            return "done";
        });
        await StartAsync();
        await Clock.SettleAsync();

        await CancelAsync();
        await Clock.SettleAsync();

        Assert.Equal(nameof(WorkflowCanceledException), Steps);
    }

    [Fact]
    public async Task An_instance_is_replayed_from_its_first_call_of_an_entity_on()
    {
        var runsBefore = 0;
        await DeployLongAsync(async context =>
        {
            runsBefore = runsBefore == 0 ? _runs : runsBefore;
            var counter = new EntityInstanceId("counter", "c");
            await context.Entities.CallEntityAsync(counter, "add");
            return $"{await context.Entities.CallEntityAsync<int>(counter, "add")}";
        });

        Assert.Equal("2", await RunAsync());
        Assert.Equal(runsBefore + 2, _runs);
    }

    [Fact]
    public async Task A_response_of_several_megabytes_is_sent_in_chunks_by_a_replay()
    {
        var input = new string('x', 900_000);
        await DeployLongAsync(async context =>
        {
            await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => context.CallActivityAsync("step", input)));
            return "done";
        });
        await StartAsync();

        await Eventually.HoldsAsync("the instance ends", async () =>
        {
            await Clock.AdvanceAsync(TimeSpan.FromSeconds(1));
            return (await Client.GetInstanceAsync("a"))!.IsCompleted;
        });

        Assert.Equal(5, Done.Count);
    }

    [Fact]
    public async Task A_failure_has_its_type_and_the_properties_that_the_application_adds()
    {
        await DeployLongAsync(
            _ => throw new FormatException("it broke"),
            worker => worker.Services.AddSingleton<IExceptionPropertiesProvider, LengthOfMessage>());
        await StartAsync();

        var failure = (await EndAsync()).FailureDetails!;

        Assert.Equal(("System.FormatException", "it broke"), (failure.ErrorType, failure.ErrorMessage));
        Assert.Equal("8", $"{failure.Properties!["length"]}");
    }

    [Fact]
    public async Task A_foreign_await_stalls_a_live_execution()
    {
        await DeployLongAsync(_ => new TaskCompletionSource<string?>().Task);
        await StartAsync();

        await AwaitItemAsync("the turn is blocked", item => item.IsBlocked && item.LastError.Contains("waits for nothing durable"));
    }

    [Fact]
    public async Task A_new_worker_goes_on_where_a_live_execution_was()
    {
        async Task<string?> AddAsync(TaskOrchestrationContext context) =>
            $"{await context.WaitForExternalEvent(Go) + await context.WaitForExternalEvent(Go)}";
        var first = await DeployLongAsync(AddAsync);
        await Client.RaiseEventAsync(await StartAsync(), Go, 1);
        await Clock.SettleAsync();

        await first.StopAsync();
        await DeployLongAsync(AddAsync);
        await Client.RaiseEventAsync("a", Go, 2);

        Assert.Equal("3", (await EndAsync()).ReadOutputAs<string>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_response_that_is_sent_again_takes_each_step_once(bool wasRecorded)
    {
        await DeployLongAsync(
            async context =>
            {
                foreach (var step in new[] { "a", "lost", "c" })
                {
                    await context.CallActivityAsync("step", step);
                }

                return "done";
            },
            worker => worker.Services.AddBelowWorker(new LosingOnce(wasRecorded, Done)));

        Assert.Equal("done", await RunAsync());
        Assert.Equal("a, lost, c", Steps);
    }

    [Fact]
    public async Task Each_step_has_a_span_in_the_instance_and_the_instance_has_one()
    {
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Microsoft.DurableTask",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await DeployLongAsync(async context =>
        {
            await context.CallActivityAsync("step", "a");
            return "done";
        });
        var id = await StartAsync($"{Guid.NewGuid():N}");

        await EndAsync(id);

        var own = spans.Where(span => Equals(span.GetTagItem("durabletask.task.instance_id"), id)).ToList();
        var instance = Assert.Single(own, span => span.OperationName.StartsWith("orchestration:flow", StringComparison.Ordinal));
        var call = Assert.Single(own, span => span is { OperationName: "activity:step", Kind: ActivityKind.Client });
        var attempt = Assert.Single(own, span => span is { OperationName: "activity:step", Kind: ActivityKind.Server });
        Assert.Equal((instance.SpanId, call.SpanId), (call.ParentSpanId, attempt.ParentSpanId));
        Assert.NotEqual(instance.SpanId, call.SpanId);
        Assert.Equal("Completed", instance.GetTagItem("durabletask.task.status"));
    }

    private static Task<string?> EndAtOnce(TaskOrchestrationContext context) => Task.FromResult<string?>("done");

    private async Task<string?> RunAsync() => (await EndAsync(await StartAsync())).ReadOutputAs<string>();

    private Task<IHost> DeployLongAsync(
        Func<TaskOrchestrationContext, Task<string?>> code, Action<IDurableTaskWorkerBuilder>? configure = null) =>
        DeployAsync(tasks => AddLong(tasks, code), worker =>
        {
            worker.Services.AddAggregate<Shelf>();
            configure?.Invoke(worker);
        });

    private void AddLong(DurableTaskRegistry tasks, Func<TaskOrchestrationContext, Task<string?>> code) => tasks
        .AddEntity<Counter>("counter")
        .AddActivityFunc<int, string>("fetch", (_, length) => new string('x', length))
        .AddOrchestratorFunc<string?, string?>("flow", async (context, _) =>
        {
            Interlocked.Increment(ref _runs);
            foreach (var length in new[] { LongResultLength, 1, 1, 1 })
            {
                await context.CallActivityAsync<string>("fetch", length);
            }

            return await code(context);
        });

    private sealed class Counter : TaskEntity<int>
    {
        public int Add() => ++State;
    }

    private sealed class LengthOfMessage : IExceptionPropertiesProvider
    {
        public IDictionary<string, object?> GetExceptionProperties(Exception exception) =>
            new Dictionary<string, object?> { ["length"] = exception.Message.Length };
    }

    /// <summary>Fails the first response that calls the step "lost": before the node has it, or after the next step.</summary>
    private sealed class LosingOnce(bool wasRecorded, ConcurrentQueue<string> done) : Interceptor
    {
        private int _count;

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var isLost = request is P.OrchestratorResponse { Actions: [{ ScheduleTask.Input: """["lost"]""" }] }
                && Interlocked.Increment(ref _count) == 1;
            return isLost ? FrequentCalls.CallOf(LoseAsync()) : continuation(request, context);

            async Task<TResponse> LoseAsync()
            {
                if (wasRecorded)
                {
                    await continuation(request, context);
                    await Eventually.HoldsAsync("the next step has run", () => Task.FromResult(done.Contains("c")));
                }

                throw new RpcException(new(StatusCode.Unavailable, "the connection was lost"));
            }
        }
    }
}
