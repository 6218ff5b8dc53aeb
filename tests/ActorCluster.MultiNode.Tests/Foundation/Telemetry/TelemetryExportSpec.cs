using System.Text;
using System.Threading.Channels;
using ActorCluster.Server.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Telemetry;

/// <summary>A node sends its metrics and traces to the collectors that OpenTelemetry's environment variables name.</summary>
public sealed class TelemetryExportSpec : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Channel<(string Path, string Body)> _received = Channel.CreateUnbounded<(string, string)>();
    private readonly MemberProcess _node = new(Directory.CreateTempSubdirectory("actorcluster-otlp-").FullName, "m1");

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    [Theory, Long]
    [InlineData("grpc", "OTEL_EXPORTER_OTLP_ENDPOINT", "", "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export")]
    [InlineData("http/protobuf", "OTEL_EXPORTER_OTLP_ENDPOINT", "", "/v1/metrics")]
    [InlineData("http/protobuf", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", "/own/path", "/own/path")]
    public async Task Metrics_arrive_with_the_names_of_service_and_node(string protocol, string variable, string path, string expected)
    {
        await using var collector = await CollectAsync(protocol == "grpc" ? HttpProtocols.Http2 : HttpProtocols.Http1);
        _node.Start(
            null,
            (variable, $"{collector.Urls.First()}{path}"),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
            ("OTEL_METRIC_EXPORT_INTERVAL", "200"),
            ("OTEL_RESOURCE_ATTRIBUTES", "deployment.environment=trial"));

        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            var (at, body) = await _received.Reader.ReadAsync(patience.Token);
            Assert.Equal(expected, at);
            Assert.Contains("trial", body, StringComparison.Ordinal);
            if (body.Contains("actorcluster.raft.has_leader", StringComparison.Ordinal))
            {
                Assert.Contains("service.instance.id", body, StringComparison.Ordinal);
                Assert.Contains("actorcluster.journal.size", body, StringComparison.Ordinal);
                Assert.Contains("m1", body, StringComparison.Ordinal);
                break;
            }
        }
    }

    [Theory]
    [InlineData("grpc", "OTEL_EXPORTER_OTLP_ENDPOINT", "", "/opentelemetry.proto.collector.trace.v1.TraceService/Export")]
    [InlineData("http/protobuf", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "/own/path", "/own/path")]
    public async Task Spans_arrive_of_requests_that_name_a_trace(string protocol, string variable, string path, string expected)
    {
        await using var collector = await CollectAsync(protocol == "grpc" ? HttpProtocols.Http2 : HttpProtocols.Http1);
        _node.Start(
            null,
            (variable, $"{collector.Urls.First()}{path}"),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol),
            ("OTEL_BSP_SCHEDULE_DELAY", "100"),
            ("OTEL_SERVICE_NAME", "shop"));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add("traceparent", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
        await Eventually.HoldsAsync(
            "the node listens",
            () => Task.FromResult(_node.Log.Contains("serves clients at", StringComparison.Ordinal)));
        await Eventually.HoldsAsync("a span arrives", async () =>
        {
            using var answer = await http.PostAsync($"http://{_node.Http}/v1/topics/orders/events", new StringContent("1"));
            while (_received.Reader.TryRead(out var received))
            {
                Assert.True(received.Path == expected || variable == "OTEL_EXPORTER_OTLP_ENDPOINT", $"{received.Path} was asked, too");
                Assert.Contains("shop", received.Body, StringComparison.Ordinal);
                if (received.Path == expected && received.Body.Contains("publish orders", StringComparison.Ordinal))
                {
                    return true;
                }
            }

            return false;
        });
    }

    [Theory]
    [InlineData("", false, false)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317", true, true)]
    [InlineData("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT=http://c:4317", true, false)]
    [InlineData("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://c:4317", false, true)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317 OTEL_TRACES_EXPORTER=none", true, false)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317 OTEL_METRICS_EXPORTER=none", false, true)]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT=http://c:4317 OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=c:4317", true, false)]
    [InlineData("OTEL_TRACES_EXPORTER=otlp", false, false)]
    public void Only_what_has_a_collector_is_sent(string variables, bool metrics, bool traces)
    {
        var values = variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1]);
        Assert.Equal((metrics, traces), (TelemetryExport.IsWanted("metrics", values.GetValueOrDefault), TelemetryExport.IsWanted("traces", values.GetValueOrDefault)));
    }

    [Fact, Long]
    public async Task A_wrong_address_is_said_and_keeps_no_node_from_serving()
    {
        _node.Start(null, ("OTEL_EXPORTER_OTLP_ENDPOINT", "127.0.0.1:4317"));
        await Eventually.HoldsAsync(
            "the node says what is wrong",
            () => Task.FromResult(_node.Log.Contains("OTEL_EXPORTER_OTLP_ENDPOINT is '127.0.0.1:4317', and must be a URL", StringComparison.Ordinal)));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Eventually.HoldsAsync("the node serves", async () => (await http.GetAsync($"http://{_node.Http}/readyz")).IsSuccessStatusCode);
    }

    /// <summary>A collector that takes everything.</summary>
    private async Task<WebApplication> CollectAsync(HttpProtocols protocols)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.ListenLocalhost(FreePorts.Take(1)[0], listen => listen.Protocols = protocols));
        var collector = builder.Build();
        collector.Run(async context =>
        {
            using var reader = new StreamReader(context.Request.Body, Encoding.Latin1);
            var body = await reader.ReadToEndAsync();
            if (protocols == HttpProtocols.Http2)
            {
                context.Response.ContentType = "application/grpc";
                context.Response.AppendTrailer("grpc-status", "0");
                await context.Response.Body.WriteAsync(new byte[5]);
            }

            await _received.Writer.WriteAsync((context.Request.Path.Value!, body));
        });
        await collector.StartAsync();
        return collector;
    }
}
