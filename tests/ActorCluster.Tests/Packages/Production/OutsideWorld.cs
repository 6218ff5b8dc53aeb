extern alias Template;

using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.Packages.Production;

/// <summary>A bank that all instances share, a collector of traces, and a pager.</summary>
internal sealed class OutsideWorld : IAsyncDisposable
{
    private const int BankPort = 8090;
    private const int CollectorPort = 4317;

    private readonly ConcurrentQueue<string> _exports = [];
    private readonly ConcurrentQueue<JsonNode> _pages = [];
    private readonly WebApplication _app;
    private readonly string _address;
    private volatile bool _isBankDown;

    public OutsideWorld(string address)
    {
        _address = address;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server =>
        {
            server.Listen(IPAddress.Parse(address), BankPort);
            server.Listen(IPAddress.Parse(address), CollectorPort, port => port.Protocols = HttpProtocols.Http2);
        });
        _app = builder.Build();
        _app.MapGet("/charge/{key}/{total}", async (string key, uint total) =>
            _isBankDown ? Results.StatusCode(503) : Results.Ok(await Bank.ChargeAsync(key, total, default)));
        _app.MapGet("/refund/{key}", (string key) => Bank.RefundAsync(key, default));
        _app.MapPost("/alerts", (JsonNode page) => _pages.Enqueue(page));
        _app.MapPost("/opentelemetry.proto.collector.trace.v1.TraceService/Export", CollectAsync);
    }

    public Template::Bank Bank { get; } = new();

    public string Url => $"http://{_address}:{BankPort}";

    public bool IsBankDown
    {
        set => _isBankDown = value;
    }

    /// <summary>The service's client of this bank.</summary>
    public string BankClient => $$"""
        class RemoteBank : Bank
        {
            private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

            public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop) =>
                _http.GetFromJsonAsync<bool>($"http://{{_address}}:{{BankPort}}/charge/{idempotencyKey}/{total}", stop);

            public override Task<bool> RefundAsync(string idempotencyKey, CancellationToken stop) =>
                _http.GetFromJsonAsync<bool>($"http://{{_address}}:{{BankPort}}/refund/{idempotencyKey}", stop);
        }
        """;

    public Task StartAsync() => _app.StartAsync();

    /// <summary>OTLP writes a span's trace ID first, and its name less than a hundred bytes later.</summary>
    public bool HasSpan(string traceId, string name)
    {
        var id = Encoding.Latin1.GetString(Convert.FromHexString(traceId));
        return _exports.SelectMany(export => export.Split(id).Skip(1)).Any(span => span[..Math.Min(100, span.Length)].Contains(name));
    }

    /// <summary>Alertmanager's first message about a service.</summary>
    public JsonNode? FindPage(string service) => _pages.FirstOrDefault(page => $"{page["groupLabels"]?["service"]}" == service);

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task CollectAsync(HttpContext call)
    {
        using var reader = new StreamReader(call.Request.Body, Encoding.Latin1);
        _exports.Enqueue(await reader.ReadToEndAsync());
        call.Response.ContentType = "application/grpc";
        await call.Response.Body.WriteAsync(new byte[5]);
        call.Response.AppendTrailer("grpc-status", "0");
    }
}
