using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorCluster.Hosting;
using ActorCluster.Routing;
using Grpc.Health.V1;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Grpc;

[Collection(nameof(SteadyCluster))]
public sealed class GatewayTests(SteadyCluster shared) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new Uri($"http://{shared.Cluster.Nodes[0].Http}"),
        Timeout = TimeSpan.FromSeconds(30),
    };

    [Theory]
    [InlineData("/v3/lease/grant", """{"TTL": 600, "ID": "5"}""", 200, "\"ID\":\"5\",\"TTL\":\"600\"}")]
    [InlineData("/v3/lease/keepalive", """{"ID": 404}""", 200, "\"ID\":\"404\"}}\n")]
    [InlineData("/v3beta/kv/range", "\uFEFF{\"key\": \"YQ==\", \"unknown\": 1}\r\n", 200, "{\"header\":{\"cluster_id\":\"")]
    [InlineData("/v3/maintenance/status", "", 200, "\"raftIndex\":\"")]
    [InlineData("/v3/cluster/member/list", "{}", 200, "\"clientURLs\":[")]
    [InlineData("/v3/lease/grant", """{"TTL": 600.0, "ID": 7587883297541386241}""", 200, "7587883297541386241")]
    [InlineData("/v3/kv/txn", """{"compare": [{"key": "YQ==", "result": "NOTEQUAL"}]}""", 400, "NOTEQUAL")]
    [InlineData("/v3/kv/put", "{}", 400, "\"code\":3,\"message\":\"etcdserver: key is not provided\"")]
    [InlineData("/v3/lease/revoke", """{"ID": 404}""", 404, "requested lease not found")]
    [InlineData("/v3/kv/put", """{"key": "no base64!"}""", 400, "in base64")]
    [InlineData("/v3/watch", """{"create_request": """, 400, "no WatchRequest in JSON")]
    [InlineData("/v3/kv/txn", """{"compare": [{"key": "bm8=", "version": 0, "value": null}]}""", 200, "\"succeeded\":true")]
    [InlineData("/v3/kv/txn", """{"success": [{"requestPut": {"key": "-_8\n"}}, {"requestRange": {"key": "+/8"}}]}""", 200, "\"+/8=\"")]
    [InlineData("/v3/kv/put", """{"key": "YQ==", "value": "hello"}""", 400, "'value' is not base64")]
    [InlineData("/v3/kv/get", "{}", 404, "\"code\":5")]
    public async Task A_request_in_JSON_is_answered_in_etcds_form(string path, string body, int status, string part)
    {
        using var answer = await _http.PostAsync(path, new StringContent(body));
        Assert.Contains(part, await answer.Content.ReadAsStringAsync());
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task Every_route_refuses_a_body_that_is_no_JSON()
    {
        foreach (var route in new RouteTable(FeatureList.All).Gateway.Keys)
        {
            using var answer = await _http.PostAsync($"/v3/{route}", new StringContent("{TTL: 5}"));
            Assert.Equal((route, HttpStatusCode.BadRequest), (route, answer.StatusCode));
        }
    }

    [Fact]
    public async Task A_stream_of_requests_may_be_larger_than_one_request()
    {
        var renewal = $$"""{"ID": 404, "unknown": "{{new string('x', 500_000)}}"}""";
        using var answer = await _http.PostAsync("/v3/lease/keepalive", new StringContent(string.Concat(Enumerable.Repeat(renewal, 6))));
        Assert.Equal(6, (await answer.Content.ReadAsStringAsync()).Split('\n').Count(line => line.Contains("\"ID\":\"404\"")));
    }

    [Fact]
    public async Task A_watch_is_a_line_for_each_response_also_of_a_large_value()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch");
        request.Content = new StringContent("""{"create_request": {"key": "dw=="}}""");
        using var watch = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await watch.Content.ReadAsStreamAsync());
        Assert.EndsWith("\"created\":true}}", await lines.ReadLineAsync());
        var value = new string('+', 2_000_000);
        using var put = await _http.PostAsync("/v3/kv/put", new StringContent($$"""{"key": "dw==", "value": "{{value}}"}"""));
        Assert.Equal(HttpStatusCode.OK, put.StatusCode);
        Assert.EndsWith(value + "\"}}]}}", await lines.ReadLineAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_message_of_a_stream_is_one_HTTP_chunk_and_an_error_has_etcds_fields()
    {
        using var limit = new CancellationTokenSource(_http.Timeout);
        using var socket = new TcpClient(_http.BaseAddress!.Host, _http.BaseAddress.Port);
        using var lines = new StreamReader(socket.GetStream());
        await socket.GetStream().WriteAsync("POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"u8.ToArray());
        await SendChunkAsync("""{"create_request": {"key": "Yw=="}}""");
        Assert.EndsWith("\"created\":true}}", await NextMessageAsync());

        var value = new string('A', 200_000);
        using var put = await _http.PostAsync("/v3/kv/put", new StringContent($$"""{"key": "Yw==", "value": "{{value}}"}"""));
        Assert.EndsWith(value + "\"}}]}}", await NextMessageAsync(), StringComparison.Ordinal);

        await SendChunkAsync("{no JSON}");
        Assert.EndsWith("\"http_status\":\"Bad Request\"}}", await NextMessageAsync());

        ValueTask SendChunkAsync(string text) => socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{text.Length:x}\r\n{text}\r\n"));

        // Passes over headers and chunk sizes. The end of a chunk within a message would end its line too.
        async Task<string?> NextMessageAsync() => await lines.ReadLineAsync(limit.Token) is var line && line is null or ['{', ..]
            ? line
            : await NextMessageAsync();
    }

    [Fact]
    public async Task Probes_find_a_healthy_etcd()
    {
        Assert.Equal("""{"health":"true","reason":""}""", await _http.GetStringAsync("/health"));
        Assert.Contains("\"etcdserver\":\"3.6.", await _http.GetStringAsync("/version"));
        using var calls = new EtcdCalls(shared.Cluster.Nodes[0].Client);
        var health = await new global::Grpc.Health.V1.Health.HealthClient(calls.Channel).CheckAsync(new HealthCheckRequest());
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, health.Status);
    }

    public void Dispose() => _http.Dispose();
}
