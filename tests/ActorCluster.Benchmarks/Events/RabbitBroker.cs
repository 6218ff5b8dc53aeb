using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorCluster.Benchmarks.Events;

/// <summary>RabbitMQ's quorum queues, with publisher confirms.</summary>
internal sealed class RabbitBroker(IConnection connection, IChannel publisher) : IBroker
{
    public static async Task<RabbitBroker> ConnectAsync(string url)
    {
        var connection = await new ConnectionFactory { Uri = new Uri(url) }.CreateConnectionAsync();
        return new RabbitBroker(connection, await connection.CreateChannelAsync(new CreateChannelOptions(true, true)));
    }

    public Task CreateAsync(string topic) => publisher.QueueDeclareAsync(
        topic, durable: true, exclusive: false, autoDelete: false, new Dictionary<string, object?> { ["x-queue-type"] = "quorum" });

    public Task DeleteAsync(string topic) => publisher.QueueDeleteAsync(topic);

    public Task PublishAsync(string topic, byte[] data, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => publisher.BasicPublishAsync("", topic, data).AsTask()));

    public Task ConsumeAsync(string topic, Action<int> got, CancellationToken cancellation) => ReadAsync(topic, got, false, cancellation);

    public Task StreamAsync(string topic, Action<int> got, CancellationToken cancellation) => ReadAsync(topic, got, true, cancellation);

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private async Task ReadAsync(string topic, Action<int> got, bool autoAck, CancellationToken cancellation)
    {
        await using var channel = await connection.CreateChannelAsync();
        await channel.BasicQosAsync(0, (ushort)(autoAck ? 2000 : 100), global: false);
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, message) =>
        {
            got(1);
            return autoAck ? Task.CompletedTask : channel.BasicAckAsync(message.DeliveryTag, multiple: false).AsTask();
        };
        await channel.BasicConsumeAsync(topic, autoAck, consumer);
        await Task.Delay(Timeout.Infinite, cancellation);
    }
}
