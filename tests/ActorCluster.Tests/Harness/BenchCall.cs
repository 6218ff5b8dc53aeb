using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace ActorCluster.Tests.Harness;

/// <summary>One HTTP request or gRPC call to a service on a <see cref="ServiceBench"/>.</summary>
internal sealed class BenchCall : ServerCallContext
{
    private readonly CancellationTokenSource _aborted = new();
    private readonly Pipe _response = new();

    public BenchCall(RequestTarget target)
    {
        Http = new DefaultHttpContext { RequestAborted = _aborted.Token };
        Http.Features.Set(target);
        Http.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(_response.Writer.AsStream()));

        // GetHttpContext looks here in a context that Grpc.AspNetCore has not made.
        UserState["__HttpContext"] = Http;
    }

    public HttpContext Http { get; }

    public UnaryCall Unary => UnaryCall.Over(Http, RequestTarget.Of(Http));

    protected override string MethodCore => "";

    protected override string HostCore => "";

    protected override string PeerCore => "";

    protected override DateTime DeadlineCore => DateTime.MaxValue;

    protected override Metadata RequestHeadersCore { get; } = [];

    protected override CancellationToken CancellationTokenCore => _aborted.Token;

    protected override Metadata ResponseTrailersCore { get; } = [];

    protected override Status StatusCore { get; set; }

    protected override WriteOptions? WriteOptionsCore { get; set; }

    protected override AuthContext AuthContextCore => new(null, []);

    /// <summary>Runs an HTTP handler, and returns its JSON.</summary>
    public async Task<JsonElement> JsonAsync(RequestDelegate handler, object routeValues, string query = "", string body = "")
    {
        Http.Request.RouteValues = new(routeValues);
        Http.Request.QueryString = new(query);
        Http.Request.ContentType = "application/json";
        Http.Request.Body = new MemoryStream(Encoding.UTF8.GetBytes(body));
        Http.Request.ContentLength = Http.Request.Body.Length;
        await handler(Http);
        await Http.Response.CompleteAsync();
        await _response.Writer.CompleteAsync();
        return await JsonSerializer.DeserializeAsync<JsonElement>(_response.Reader.AsStream());
    }

    /// <summary>Reads the next gRPC message that the service has written to the response's body.</summary>
    public async Task<T> NextAsync<T>(MessageParser<T> parser)
        where T : IMessage<T>
    {
        var prefix = await ReadAsync(5);
        return parser.ParseFrom(await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(prefix.AsSpan(1))));
    }

    /// <summary>Cancels a streaming call, and waits for its end.</summary>
    public async Task CancelAsync(Task running)
    {
        await _aborted.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

    protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
        throw new NotSupportedException();

    private async Task<byte[]> ReadAsync(int length)
    {
        var bytes = new byte[length];
        await _response.Reader.AsStream().ReadExactlyAsync(bytes).AsTask().WaitAsync(LocalCluster.Patience);
        return bytes;
    }
}
