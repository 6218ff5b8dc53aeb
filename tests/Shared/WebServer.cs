using Microsoft.Extensions.Hosting;

namespace ActorCluster.Tests.Harness;

/// <summary>Finishes one request when its host stops it, as Kestrel does. Register it last.</summary>
internal sealed class WebServer(Func<Task> lastRequest) : IHostedService
{
    private Task? _finishing;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => _finishing ??= lastRequest();
}
