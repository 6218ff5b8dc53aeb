using System.Text;
using Confluent.Kafka;

namespace ActorCluster.Benchmarks.Events;

/// <summary>ActorCluster through Confluent.Kafka, with an idempotent producer.</summary>
/// <param name="cluster">The nodes.</param>
/// <param name="lingerMs">Null for the client's default.</param>
internal sealed class KafkaBroker(OwnBroker cluster, double? lingerMs = null) : IBroker
{
    private static readonly byte[][] Keys = [.. Enumerable.Range(0, 1000).Select(key => Encoding.UTF8.GetBytes($"{key}"))];

    private readonly IProducer<byte[], byte[]> _producer = new ProducerBuilder<byte[], byte[]>(new ProducerConfig
    {
        BootstrapServers = cluster.KafkaAddress,
        EnableIdempotence = true,
        DeliveryReportFields = "none",
        LingerMs = lingerMs,
    }).Build();

    public OwnBroker Cluster => cluster;

    /// <summary>Whether the producer sends a topic's records to the Raft leader.</summary>
    public async Task<bool> IsAtLeaderAsync(string topic)
    {
        using var admin = new DependentAdminClientBuilder(_producer.Handle).Build();
        var leader = (await admin.DescribeClusterAsync()).Controller.Id;
        return admin.GetMetadata(topic, TimeSpan.FromMinutes(1)).Topics[0].Partitions[0].Leader == leader;
    }

    public Task CreateAsync(string topic) => cluster.CreateAsync(topic);

    public Task DeleteAsync(string topic) => cluster.DeleteAsync(topic);

    public Task PublishAsync(string topic, byte[] data, int count)
    {
        var (all, left) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), count);
        for (var i = 0; i < count; i++)
        {
            _producer.Produce(topic, new() { Key = Keys[Random.Shared.Next(Keys.Length)], Value = data }, Delivered);
        }

        return all.Task;

        void Delivered(DeliveryReport<byte[], byte[]> report) =>
            _ = report.Error.IsError ? all.TrySetException(new KafkaException(report.Error)) : --left == 0 && all.TrySetResult();
    }

    public Task ConsumeAsync(string topic, Action<int> got, CancellationToken cancellation) =>
        ReadAsync(topic, consumer => consumer.Subscribe(topic), got, cancellation);

    public Task StreamAsync(string topic, Action<int> got, CancellationToken cancellation) =>
        ReadAsync(topic, consumer => consumer.Assign(new TopicPartitionOffset(topic, 0, 0)), got, cancellation);

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        return default;
    }

    private Task ReadAsync(string group, Action<IConsumer<byte[], byte[]>> begin, Action<int> got, CancellationToken cancellation) =>
        Task.Factory.StartNew(
            () =>
            {
                var config = new ConsumerConfig { BootstrapServers = cluster.KafkaAddress, GroupId = group, FetchQueueBackoffMs = 10 };
                config.AutoOffsetReset = AutoOffsetReset.Earliest;
                using var consumer = new ConsumerBuilder<byte[], byte[]>(config).Build();
                for (begin(consumer); consumer.Consume(cancellation) is not null;)
                {
                    got(1);
                }
            },
            TaskCreationOptions.LongRunning);
}
