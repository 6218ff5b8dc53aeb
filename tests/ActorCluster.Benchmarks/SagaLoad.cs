using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Benchmarks;

/// <summary>The clients that start sagas, and the service that their steps call. It never answers a key's first call of /hold.</summary>
internal sealed class SagaLoad(WebApplication service) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly ConcurrentDictionary<string, bool> _held = new();
    private readonly ConcurrentDictionary<string, bool> _repeated = new();

    public int Held => _held.Count;

    public int Repeated => _repeated.Count;

    public static async Task<SagaLoad> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var service = builder.Build();
        var load = new SagaLoad(service);
        service.Run(load.AnswerAsync);
        await service.StartAsync();
        return load;
    }

    /// <summary>A closed loop: each client starts a saga, and the next one when that has ended.</summary>
    public static async Task MeasureAsync(
        string name, (int WarmUp, int Measured) seconds, Func<string, Task> run, Func<double>? processorMs = null, string unit = "saga")
    {
        await LoopAsync(32, seconds.WarmUp, run);
        foreach (var clients in new[] { 32, 1 })
        {
            var (clock, before) = (Stopwatch.StartNew(), processorMs?.Invoke());
            var times = await LoopAsync(clients, seconds.Measured, run);
            var cost = processorMs is null ? "" : $", servers {(processorMs() - before) / times.Length:F2} ms a {unit}";
            Console.WriteLine($"{name}, {clients} clients: {times.Length / clock.Elapsed.TotalSeconds:F0} {unit}s a second, "
                + $"p50 {times[times.Length / 2]:F1} ms, p99 {times[times.Length * 99 / 100]:F1} ms{cost}");
        }
    }

    /// <summary>Sends a body in which <c>@</c> stands for the service.</summary>
    public async Task PostAsync(string url, string body, string expected)
    {
        using var content = new StringContent(body.Replace("@", service.Urls.First()), Encoding.UTF8, "application/json");
        using var answer = await _http.PostAsync(url, content);
        var text = await answer.Content.ReadAsStringAsync();
        if (!answer.IsSuccessStatusCode || !text.Contains(expected, StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"{url} answered {answer.StatusCode}: {text}");
        }
    }

    /// <summary>Calls the service as a saga's step does.</summary>
    public Task CallStepAsync(string step, string body) => PostAsync($"{service.Urls.First()}/{step}", body, "{}");

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return service.DisposeAsync();
    }

    private static async Task<double[]> LoopAsync(int clients, int seconds, Func<string, Task> run)
    {
        var (clock, times) = (Stopwatch.StartNew(), new ConcurrentBag<double>());
        await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
        {
            do
            {
                var begun = clock.Elapsed;
                await run($"{Guid.NewGuid():N}");
                times.Add((clock.Elapsed - begun).TotalMilliseconds);
            }
            while (clock.Elapsed.TotalSeconds < seconds);
        }));
        return [.. times.Order()];
    }

    private async Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path == "/hold")
        {
            var key = context.Request.Headers["Idempotency-Key"].ToString();
            if (_held.TryAdd(key, true))
            {
                await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return;
            }

            _repeated[key] = true;
        }

        context.Response.ContentLength = 2;
        await context.Response.WriteAsync("{}");
    }
}
