using System.Diagnostics;
using System.Net;
using System.Threading.Channels;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;
using static ActorCluster.MultiNode.Tests.Client.Batching.StreamedEndpoint;

namespace ActorCluster.MultiNode.Tests.Client.Batching;

/// <summary>The client's end of a stream. The server answers puts, breaks the stream at /break, and holds all other calls.</summary>
public sealed class CallStreamTests : IAsyncLifetime
{
    private readonly Channel<CallRequest> _held = Channel.CreateUnbounded<CallRequest>();
    private WebApplication _server = null!;
    private StreamedEndpoint _client = null!;
    private volatile Func<HttpContext, Task>? _refuseStream;
    private int _streams;
    private int _carried;
    private int _single;

    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        _server = builder.Build();
        _server.Run(AnswerAsync);
        await _server.StartAsync();
        _client = new(_server.Urls.Single());
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Calls_that_do_not_overlap_open_no_stream()
    {
        for (var i = 0; i < 20; i++)
        {
            await PutAsync(_client.Automatic, "k");
        }

        Assert.Equal((0, 20), (_streams, _single));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(12)]
    public async Task A_node_that_refuses_streams_gets_each_call_once(int status)
    {
        _refuseStream = ScriptedNode.Refuse(status, "refused");

        await BurstAsync();

        Assert.Equal((0, 100), (_carried, _single));
    }

    [Fact]
    [Long]
    public async Task The_client_notices_an_upgrade_and_a_rollback()
    {
        _refuseStream = ScriptedNode.Refuse(12, "unknown");
        await Eventually.HoldsAsync("a stream is refused", async () => await BurstAsync() == 0 && _streams > 0);

        _refuseStream = null;
        await Eventually.HoldsAsync("all calls are batched", async () => await BurstAsync() == 100);

        _refuseStream = ScriptedNode.Refuse(12, "unknown");
        await Eventually.HoldsAsync("no call is batched", async () => await BurstAsync() == 0);
    }

    [Fact]
    [Long]
    public async Task Calls_pass_a_proxy_that_buffers_requests()
    {
        _refuseStream = context => context.Request.Body.CopyToAsync(Stream.Null);

        await BurstAsync();

        Assert.Equal(100, _single);
    }

    [Fact]
    public async Task A_held_call_has_its_own_trace_and_cancellation_and_delays_no_other()
    {
        using var cancellation = new CancellationTokenSource();
        await PutAsync(_client.Calls, "opens the stream");
        using var trace = new Activity("test").SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom()).Start();
        var slow = _client.Calls.SendAsync(new(HttpMethod.Get, "/slow"), cancellation.Token);
        var held = await _held.Reader.ReadAsync();

        await PutAsync(_client.Calls, "passes");
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => slow);
        Assert.Equal(["traceparent", trace.Id], held.Headers);
        Assert.Equal(new CallRequest { Id = held.Id, Cancel = true }, await _held.Reader.ReadAsync());
    }

    [Fact]
    public async Task A_call_ends_at_its_timeout()
    {
        var call = _client.Calls.WithTimeout(TimeSpan.FromMilliseconds(20)).SendAsync(new(HttpMethod.Get, "/slow"), default);

        Assert.True((await Assert.ThrowsAsync<CallFailedException>(() => call)).IsTimedOut);
    }

    [Fact]
    public async Task A_sent_call_has_an_unknown_outcome_when_its_stream_breaks()
    {
        var failure = await Assert.ThrowsAsync<CallFailedException>(() => _client.Calls.SendAsync(new(HttpMethod.Post, "/break"), default));

        Assert.True(failure.MayBeDone);
    }

    [Fact]
    public async Task Calls_to_a_stopped_node_are_known_not_to_be_sent()
    {
        await _server.StopAsync();

        var failures = await Task.WhenAll(Enumerable.Range(0, 20)
            .Select(_ => Assert.ThrowsAsync<CallFailedException>(() => PutAsync(_client.Automatic, "k"))));

        Assert.All(failures, failure => Assert.True(failure is { IsUnreachable: true, MayBeDone: false }));
    }

    /// <returns>How many of the calls were batched.</returns>
    private async Task<int> BurstAsync()
    {
        var before = _carried;
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => PutAsync(_client.Automatic, "k")));
        return _carried - before;
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path == CallProtocol.Method)
        {
            Interlocked.Increment(ref _streams);
            await (_refuseStream ?? ExchangeAsync)(context);
            return;
        }

        Interlocked.Increment(ref _single);
        await context.Request.Body.CopyToAsync(Stream.Null);
        await ScriptedNode.PutAsync(context);
    }

    private async Task ExchangeAsync(HttpContext context)
    {
        context.Response.Headers[CallProtocol.AcceptedHeader] = "1";
        await context.Response.Body.FlushAsync();
        var reader = new MessageReader<CallRequest>(context.Request.Body, CallRequest.Parser, CallProtocol.MaxCallBytes);
        while (await reader.ReadAsync() is { } call)
        {
            if (call.Path == "/etcdserverpb.KV/Put")
            {
                Interlocked.Increment(ref _carried);
                var empty = Google.Protobuf.ByteString.CopyFrom(new byte[GrpcClient.FrameHeaderSize]);
                var response = new CallResponse { Id = call.Id, HttpStatus = 200, Headers = { "grpc-status", "0" }, Body = empty };
                await context.Response.Body.WriteAsync(GrpcClient.Frame(response));
            }
            else if (call.Path == "/break")
            {
                context.Abort();
            }
            else
            {
                _held.Writer.TryWrite(call);
            }
        }
    }
}
