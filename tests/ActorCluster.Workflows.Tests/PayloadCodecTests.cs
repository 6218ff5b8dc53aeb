using ActorCluster.Workflows;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Converters;
using Microsoft.DurableTask.Worker;
using Microsoft.DurableTask.Worker.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>An application's interceptor can encrypt or compress payloads. It changes the SDK's messages in place.</summary>
public sealed class PayloadCodecTests : Deployments
{
    [Fact]
    public async Task An_interceptor_decodes_each_result_of_a_kept_history_once()
    {
        await DeployAsync(
            tasks => tasks
                .AddActivityFunc<int, string>("echo", (_, number) => $"{number}!")
                .AddOrchestratorFunc<string>("flow", async context =>
                {
                    var results = "";
                    for (var number = 0; number < 10; number++)
                    {
                        results += await context.CallActivityAsync<string>("echo", number);
                    }

                    return results;
                }),
            worker => worker.Services.Configure<GrpcDurableTaskWorkerOptions>(options => options.Interceptors.Add(new ReversingCodec())));

        Assert.Equal("0!1!2!3!4!5!6!7!8!9!", (await EndAsync(await StartAsync())).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_step_stays_in_its_scope_when_an_interceptor_replaces_its_input()
    {
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc("flow", flow => flow.WithCompensationAsync(_ => flow.CallActivityAsync("unserved"))),
            worker => worker.Services.Configure<GrpcDurableTaskWorkerOptions>(options => options.Interceptors.Add(new ReversingCodec())));

        await StartAsync();

        await AwaitItemAsync("the step has its scope", item => item.Scope == "1");
    }

    [Fact]
    public async Task Scopes_and_cancels_work_with_a_converter_that_the_application_sets_last()
    {
        await DeployAsync(
            tasks => tasks.AddOrchestratorFunc<int>("flow", (flow, amount) => flow.WithCompensationAsync(undo =>
            {
                undo.Add("refund", () => flow.CallActivityAsync("step", $"refund {amount}"));
                return flow.CallActivityAsync("unserved");
            })),
            worker => worker.Services.PostConfigure<DurableTaskWorkerOptions>(options => options.DataConverter = new JsonDataConverter()));
        await Client.ScheduleNewOrchestrationInstanceAsync("flow", 5, new StartOrchestrationOptions("a"));
        await AwaitItemAsync("the step has its scope", item => item.Scope == "1");

        await CancelAsync();
        await EndAsync();

        Assert.Equal("refund 5", Steps);
    }

    private static string Reversed(string text) => string.Concat(text.Reverse());

    private sealed class ReversingCodec : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            if (request is P.ActivityResponse activity)
            {
                activity.Result = Reversed(activity.Result);
            }

            if (request is P.OrchestratorResponse { Actions: [{ ScheduleTask: { Name: "unserved" } call }] })
            {
                call.Input = Reversed(call.Input);
            }

            return continuation(request, context);
        }

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            var call = continuation(request, context);
            var items = new DecodedItems<TResponse>(call.ResponseStream);
            return new(items, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
        }
    }

    private sealed class DecodedItems<T>(IAsyncStreamReader<T> items) : IAsyncStreamReader<T>
    {
        public T Current => items.Current;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            var hasItem = await items.MoveNext(cancellationToken);
            if (hasItem && Current is P.WorkItem { OrchestratorRequest: { } turn })
            {
                foreach (var item in turn.PastEvents.Concat(turn.NewEvents).Where(each => each.TaskCompleted is not null))
                {
                    item.TaskCompleted.Result = Reversed(item.TaskCompleted.Result);
                }
            }

            return hasItem;
        }
    }
}
