using System.Threading.Channels;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Transport;
using ActorCluster.Workflows.Worker;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class EarlyResultsTests
{
    private readonly Channel<P.WorkItem> _sdk = Channel.CreateUnbounded<P.WorkItem>();
    private readonly EarlyTurns _turns;

    public EarlyResultsTests() => _turns = new(_sdk.Writer, maxTurns: 1, new StoppedTime());

    [Fact]
    public async Task A_result_is_sent_again_alone_unless_it_was_recorded_or_is_stale()
    {
        Assert.True(await SendAsync(ResponseWith(StatusCode.OK)));
        Assert.False(await SendAsync(ResponseWith(StatusCode.Unavailable)));
        var stale = await Assert.ThrowsAsync<RpcException>(() => SendAsync(ResponseWith(StatusCode.NotFound)));
        Assert.Equal(StatusCode.NotFound, stale.StatusCode);
    }

    [Fact]
    public async Task A_node_without_the_method_gets_no_further_early_turns()
    {
        Assert.False(await SendAsync(Task.FromException<CompletionStatuses>(new RpcException(new(StatusCode.Unimplemented, "")))));
        Assert.False(await SendAsync(ResponseWith(StatusCode.OK)));
    }

    private static Task<CompletionStatuses> ResponseWith(StatusCode code) =>
        Task.FromResult(new CompletionStatuses { Items = { new CompletionStatus { Code = (int)code } } });

    private async Task<bool> SendAsync(Task<CompletionStatuses> response)
    {
        using var unused = GrpcChannel.ForAddress("http://actorcluster.invalid");
        var turn = new P.OrchestratorRequest { NewEvents = { new P.HistoryEvent { Timestamp = new() } } };
        _turns.Prepare(new() { CompletionToken = "a", OrchestratorRequest = turn }, ByteString.CopyFromUtf8("basis"));
        var sent = EarlyResults.TrySendAsync(unused.Intercept(new Node(response)), _turns, new() { CompletionToken = "a" }, default);
        if (_sdk.Reader.TryRead(out var early))
        {
            _turns.End(early.CompletionToken, new(Turn: new()));
        }

        return await sent;
    }

    private sealed class Node(Task response) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation) => FrequentCalls.CallOf((Task<TResponse>)response);
    }
}
