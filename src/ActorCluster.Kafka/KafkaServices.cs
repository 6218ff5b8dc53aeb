using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Kafka;

/// <summary>Adds Kafka's protocol to a host that embeds a node.</summary>
public static class KafkaServices
{
    /// <summary>Serves the embedded node's topics at its member's <c>kafka</c> address, while the host runs.</summary>
    public static IServiceCollection AddKafkaListener(this IServiceCollection services) => services.AddHostedService<KafkaService>();

    private sealed class KafkaService(ClusterNode node) : IHostedService, IAsyncDisposable
    {
        private KafkaListener? _listener;

        public async Task StartAsync(CancellationToken cancellationToken) => _listener = await KafkaListener.StartAsync(node);

        public Task StopAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

        public ValueTask DisposeAsync() => _listener?.DisposeAsync() ?? default;
    }
}
