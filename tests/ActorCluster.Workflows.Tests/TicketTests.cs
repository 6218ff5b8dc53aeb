using System.Collections.Concurrent;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Worker;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>A turn and its steps are found again, however the SDK fetches the turn or sends its response.</summary>
public sealed class TicketTests : Deployments
{
    private static readonly string Large = new('x', 600_000);

    [Fact]
    public async Task A_history_that_the_SDK_fetches_gets_its_input_and_its_steps()
    {
        var first = await DeployAsync(Register, worker => worker.Services.AddService("shop", BeginsWith.Defaults0));
        await Client.ScheduleNewOrchestrationInstanceAsync("flow", Large, new StartOrchestrationOptions("a"));
        await Client.WaitForInstanceStartAsync("a");
        await first.StopAsync();
        var tap = new Tap();
        await DeployAsync(Register, worker => worker.Services.AddService("shop", BeginsWith.Defaults0).AddBelowWorker(tap));

        await Client.RaiseEventAsync("a", "go", 1);

        Assert.Equal(Large.Length, (await EndAsync()).ReadOutputAs<int>());
        Assert.Contains(tap.Seen, message => message is P.StreamInstanceHistoryRequest);

        static void Register(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc<string, int>("flow", async (context, input) =>
        {
            await context.WaitForExternalEvent<int>("go");
            return await context.UpdateAsync<Shelf, int>("tea", _ => [new Filled(input.Length)], shelf => shelf!.Left);
        });
    }

    [Fact]
    public async Task The_last_chunk_of_a_response_has_its_scope_and_its_decision()
    {
        var tap = new Tap();
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => context.WithCompensationAsync(_ => Task.WhenAll(
            [
                .. Enumerable.Range(0, 8).Select(_ => context.CallActivityAsync("unserved", Large)),
                context.CallActivityAsync("last"),
                context.UpdateAsync<Shelf>("tea", _ => [new Filled(1)]),
            ]))),
            worker => worker.Services.AddBelowWorker(tap));

        await StartAsync();

        await AwaitItemAsync("the last step has its scope", item => item is { Kind: WorkKind.Activity, Name: "last", Scope: "1" });
        Assert.Equal(new(1), (await Cluster.Streams.Of<Shelf>().LoadAsync("tea")).State);
        Assert.True(tap.Seen.OfType<P.OrchestratorResponse>().Count(response => response.Actions.Count > 0) > 1);
    }

    [Fact]
    public async Task A_response_that_the_SDK_sends_again_still_has_its_decision()
    {
        var tap = new Tap { FailsFirstTurn = true };
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", context => context.UpdateAsync<Shelf>("tea", _ => [new Filled(1)])),
            worker => worker.Services.AddBelowWorker(tap));

        Assert.Null((await EndAsync(await StartAsync())).FailureDetails);
        Assert.Equal(new(1), (await Cluster.Streams.Of<Shelf>().LoadAsync("tea")).State);
        Assert.DoesNotContain(tap.Seen, message => message is P.AbandonOrchestrationTaskRequest);
    }

    [Fact]
    public async Task An_interceptor_that_the_application_puts_first_sees_its_own_inputs_and_no_numbers()
    {
        var tap = new Tap();
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc<string>("flow", (context, input) => context.CallActivityAsync("step", input)),
            worker => worker.Services.PostConfigure<GrpcDurableTaskWorkerOptions>(options => options.Interceptors.Insert(0, tap)));

        await EndAsync(await Client.ScheduleNewOrchestrationInstanceAsync("flow", "tea"));

        var items = tap.Seen.OfType<P.WorkItem>().ToList();
        var turn = items.First(item => item.OrchestratorRequest is not null).OrchestratorRequest;
        Assert.Equal("\"tea\"", turn.NewEvents[1].ExecutionStarted.Input);
        Assert.Equal("[\"tea\"]", items.Single(item => item.ActivityRequest is not null).ActivityRequest.Input);
        Assert.Empty(tap.Seen.OfType<P.OrchestratorResponse>().First().Actions[0].ScheduleTask.Tags);
    }

    [Fact]
    public async Task An_attempt_is_found_from_another_flow_and_through_a_wrapper_of_its_context()
    {
        await DeployAsync(tasks => tasks
            .AddOrchestratorFunc("flow", context => context.CallActivityAsync<bool>("probe"))
            .AddActivityFunc("probe", async context =>
            {
                Task<CancellationToken> elsewhere;
                using (ExecutionContext.SuppressFlow())
                {
                    elsewhere = Task.Run(context.GetCancellationToken);
                }

                var own = context.GetCancellationToken();
                return own.CanBeCanceled && await elsewhere == own && new Wrapper(context.InstanceId).GetCancellationToken() == own
                    && !new Wrapper("another").GetCancellationToken().CanBeCanceled;
            }));

        Assert.True((await EndAsync(await StartAsync())).ReadOutputAs<bool>());
    }

    private sealed class Wrapper(string instanceId) : TaskActivityContext
    {
        public override TaskName Name => "probe";

        public override string InstanceId => instanceId;
    }

    private sealed class Tap : Interceptor
    {
        public ConcurrentQueue<object> Seen { get; } = [];

        public bool FailsFirstTurn { get; set; }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            Seen.Enqueue(request);
            if (FailsFirstTurn && request is P.OrchestratorResponse)
            {
                FailsFirstTurn = false;
                throw new RpcException(new(StatusCode.Unavailable, "the node is restarting"));
            }

            return continuation(request, context);
        }

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            Seen.Enqueue(request);
            return ObservedStream<TResponse>.Around(continuation(request, context), Note);

            void Note(TResponse message)
            {
                if (message is P.WorkItem item)
                {
                    Seen.Enqueue(item.Clone());
                }
            }
        }
    }
}
