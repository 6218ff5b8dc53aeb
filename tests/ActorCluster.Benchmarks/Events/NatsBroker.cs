using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;

namespace ActorCluster.Benchmarks.Events;

/// <summary>NATS JetStream with file storage.</summary>
internal sealed class NatsBroker(string url) : IBroker
{
    private readonly NatsJSContext _streams = new(new NatsConnection(new NatsOpts { Url = url }));

    public async Task CreateAsync(string topic) => await _streams.CreateStreamAsync(new StreamConfig(topic, [topic]) { NumReplicas = 3 });

    public async Task DeleteAsync(string topic) => await _streams.DeleteStreamAsync(topic);

    public Task PublishAsync(string topic, byte[] data, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(async _ => (await _streams.PublishAsync(topic, data)).EnsureSuccess()));

    public async Task ConsumeAsync(string topic, Action<int> got, CancellationToken cancellation)
    {
        var consumer = await _streams.CreateOrUpdateConsumerAsync(topic, new ConsumerConfig("g") { MaxAckPending = 10_000 }, cancellation);
        await foreach (var message in consumer.ConsumeAsync<byte[]>(opts: new() { MaxMsgs = 100 }, cancellationToken: cancellation))
        {
            got(1);
            await message.AckAsync(cancellationToken: cancellation);
        }
    }

    public async Task StreamAsync(string topic, Action<int> got, CancellationToken cancellation)
    {
        var consumer = await _streams.CreateOrderedConsumerAsync(topic, cancellationToken: cancellation);
        await foreach (var _ in consumer.ConsumeAsync<byte[]>(cancellationToken: cancellation))
        {
            got(1);
        }
    }

    public ValueTask DisposeAsync() => _streams.Connection.DisposeAsync();
}
