using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;

namespace ActorCluster.MultiNode.Tests.Client.Batching;

/// <summary>Sends every small call on a stream, whatever the timing, and makes no second attempt after a failure.</summary>
internal sealed class StreamedEndpoint(string endpoint, Credentials? credentials = null) : ICallCarrier, IDisposable
{
    private readonly HttpMessageInvoker _http = new((credentials ?? Credentials.None).Apply(GrpcClient.HandlerOf(null)));
    private CallStream? _stream;

    public NodeCalls Calls => new(endpoint, _http, answersWithin: null) { Batching = () => new(this, Began: null) };

    /// <summary>Calls that choose their streams as an application's do.</summary>
    public NodeCalls Automatic => field ??= new(endpoint, _http, answersWithin: null) { Batching = new CallStreams(endpoint, _http).Begin };

    public static Task<HeaderResponse> PutAsync(NodeCalls node, string key, string value = "v")
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        return node.CallAsync("/etcdserverpb.KV/Put", put, HeaderResponse.Parser, level: null, default);
    }

    public static async Task<string?> GetAsync(NodeCalls node, string key, GrpcMetadata? metadata = null)
    {
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8(key) };
        var response = await node.CallWithMetadataAsync("/etcdserverpb.KV/Range", range, RangeResponse.Parser, metadata, default);
        return response.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
    }

    public async Task<CallResponse?> SendAsync(CallRequest request, Patience patience, CancellationToken cancellation) =>
        await Eventually.GetAsync("a stream carries the call", () => Open().SendAsync(request.Clone(), patience, cancellation));

    public void Dispose() => _http.Dispose();

    private CallStream Open() => _stream is { IsRetired: false } open ? open : _stream = new(endpoint, Endpoints.ToUri(endpoint), _http);
}
