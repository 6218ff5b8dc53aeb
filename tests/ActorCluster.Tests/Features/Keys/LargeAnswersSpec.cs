using System.Buffers;
using System.Net;
using ActorCluster.Grpc;
using ActorCluster.Hosting;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Kv;

/// <summary>Forty values of a megabyte; a transaction that reads them again and again has an answer of any size.</summary>
public sealed class LargeAnswersSpec : IAsyncLifetime
{
    private static readonly RequestOp ReadAll = new() { RequestRange = new() { Key = Bytes("big/"), RangeEnd = Bytes("big0") } };
    private static readonly RequestOp Write = new() { RequestPut = new() { Key = Bytes("written") } };

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private LocalCluster _cluster = null!;
    private ClientListener _listener = null!;

    public async Task InitializeAsync()
    {
        _cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        _listener = await ClientListener.StartAsync(_cluster.Nodes[0]);
        for (var i = 0; i < 40; i++)
        {
            await TxnAsync([new() { RequestPut = new() { Key = Bytes($"big/{i}"), Value = ByteString.CopyFrom(new byte[1 << 20]) } }]);
        }
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _listener.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task An_answer_beyond_protobuf_is_refused_and_says_whether_the_request_was_applied()
    {
        Assert.Matches("^3 .*the limit is 2000 MiB: read the keys in pages", await TxnAsync(Enumerable.Repeat(ReadAll, 110)));
        Assert.StartsWith("13 the request was applied, but the answer", await TxnAsync([Write, .. Enumerable.Repeat(ReadAll, 60)]));
        Assert.NotNull(await _cluster.Nodes[0].Keys.GetAsync("written"));
        Assert.Null(await TxnAsync([ReadAll]));
    }

    [Fact]
    public async Task A_large_range_arrives_whole_with_its_header_and_count()
    {
        var (status, body) = await PostAsync("/v3/kv/range", """{"key": "YmlnLw==", "range_end": "YmlnMA==", "limit": 3}""");

        var range = RangeResponse.Parser.ParseJson(body);
        Assert.Equal((HttpStatusCode.OK, 41, 40, true), (status, range.Header.Revision, range.Count, range.More));
        Assert.Equal(["big/0", "big/1", "big/10"], range.Kvs.Select(pair => pair.Key.ToStringUtf8()));
        Assert.All(range.Kvs, pair => Assert.Equal(1 << 20, pair.Value.Length));
    }

    [Fact]
    public async Task An_answer_in_JSON_has_a_lower_limit()
    {
        var txn = JsonFormatter.Default.Format(new TxnRequest { Success = { Enumerable.Repeat(ReadAll, 7) } });

        var (status, body) = await PostAsync("/v3/kv/txn", txn);
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("the limit is 256 MiB: read the keys in pages", body);

        (status, body) = await PostAsync("/v1/commands", $$"""{"operations": [{"txn": {{txn}}}]}""");
        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Contains("the command was applied, but the answer would have", body);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    /// <returns>The status and the message of a refusal; null for an answer.</returns>
    private async Task<string?> TxnAsync(IEnumerable<RequestOp> operations)
    {
        var frame = new ArrayBufferWriter<byte>();
        GrpcFrame.Write(frame, new TxnRequest { Success = { operations } });
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{_cluster.Nodes[0].Settings.Self.Client}/etcdserverpb.KV/Txn")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ReadOnlyMemoryContent(frame.WrittenMemory) { Headers = { ContentType = new("application/grpc") } },
        };
        using var response = await _http.SendAsync(request);
        return response.Headers.TryGetValues("grpc-status", out var status)
            ? $"{status.Single()} {response.Headers.GetValues("grpc-message").Single()}"
            : null;
    }

    private async Task<(HttpStatusCode Status, string Body)> PostAsync(string path, string json)
    {
        using var response = await _http.PostAsync($"http://{_cluster.Nodes[0].Settings.Self.Http}{path}", new StringContent(json));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
