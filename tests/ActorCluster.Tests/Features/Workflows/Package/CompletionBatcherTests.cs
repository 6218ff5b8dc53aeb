using System.Threading.Channels;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Worker;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class CompletionBatcherTests : IDisposable
{
    private readonly GrpcChannel _unused = GrpcChannel.ForAddress("http://actorcluster.invalid");
    private readonly HeldCalls _node = new();

    public void Dispose() => _unused.Dispose();

    [Fact]
    public async Task Responses_share_a_call_while_two_are_in_flight_and_each_gets_its_own_status()
    {
        var batcher = new CompletionBatcher(_unused.Intercept(_node), new StoppedTime());
        var first = await SendAsync(batcher);
        await SendAsync(batcher);
        var sent = Enumerable.Range(0, 3).Select(_ => batcher.TrySendAsync(new(), default)).ToList();

        first.Response.SetResult(Statuses(StatusCode.OK));
        var shared = await _node.Calls.Reader.ReadAsync();
        shared.Response.SetResult(Statuses(StatusCode.NotFound, StatusCode.OK, StatusCode.Unavailable));

        Assert.Equal(3, shared.Request.Items.Count);
        Assert.Equal(StatusCode.NotFound, (await Assert.ThrowsAsync<RpcException>(() => sent[0])).StatusCode);
        Assert.True(await sent[1]);
        Assert.False(await sent[2]);
    }

    [Fact]
    public async Task Calls_that_hang_do_not_hold_up_later_responses()
    {
        var batcher = new CompletionBatcher(_unused.Intercept(_node), TimeProvider.System);
        await SendAsync(batcher);
        await SendAsync(batcher);
        var third = await SendAsync(batcher);

        third.Response.SetResult(Statuses(StatusCode.OK));

        Assert.True(await third.IsSent);
    }

    [Fact]
    public async Task A_node_without_the_method_gets_single_calls()
    {
        var batcher = new CompletionBatcher(_unused.Intercept(_node), TimeProvider.System);
        var call = await SendAsync(batcher);

        call.Response.SetException(new RpcException(new(StatusCode.Unimplemented, "not served")));

        Assert.False(await call.IsSent);
        Assert.False(batcher.IsServed);
    }

    private static CompletionStatuses Statuses(params StatusCode[] codes) =>
        new() { Items = { codes.Select(code => new CompletionStatus { Code = (int)code }) } };

    private async Task<(Task<bool> IsSent, TaskCompletionSource<CompletionStatuses> Response)> SendAsync(CompletionBatcher batcher) =>
        (batcher.TrySendAsync(new(), default), (await _node.Calls.Reader.ReadAsync()).Response);

    private sealed record Call(Completions Request, TaskCompletionSource<CompletionStatuses> Response);

    private sealed class HeldCalls : Interceptor
    {
        public Channel<Call> Calls { get; } = Channel.CreateUnbounded<Call>();

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            var call = new Call((Completions)(object)request, new());
            Calls.Writer.TryWrite(call);
            var response = (Task<TResponse>)(object)call.Response.Task;
            return new(response, Task.FromResult(Metadata.Empty), () => Status.DefaultSuccess, () => Metadata.Empty, () => { });
        }
    }
}
