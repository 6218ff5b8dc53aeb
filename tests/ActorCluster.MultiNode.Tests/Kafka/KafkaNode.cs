using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.Server.Nodes;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

/// <summary>A cluster of one in this process, which serves Kafka clients.</summary>
public sealed class KafkaNode : IAsyncLifetime
{
    public const string ProjectedTopic = "projected";

    private KafkaListener _listener = null!;

    public string Address { get; } = $"127.0.0.1:{FreePorts.Take(1)[0]}";

    public string Settings { get; init; } = $$"""
        actorcluster.read-models.projected {
          topic = "{{ProjectedTopic}}", table = "projected", key = "id", columns.id { path = "$.id", type = "TEXT" }
        }
        """;

    public ActorClusterClient Own { get; private set; } = null!;

    public IAdminClient Admin { get; private set; } = null!;

    internal ServedNode Served { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Served = await ServedNode.AloneAsync($"actorcluster.members.n1.kafka = \"{Address}\"\n{Settings}");
        _listener = await KafkaListener.StartAsync(Served.Node);
        Own = Served.Node.CreateClient();
        Admin = new AdminClientBuilder(Config("")).Build();
    }

    public async Task DisposeAsync()
    {
        Admin.Dispose();
        await Own.DisposeAsync();
        await _listener.DisposeAsync();
        await Served.DisposeAsync();
    }

    /// <summary><see cref="Own"/> stays with the stopped node.</summary>
    public async Task RestartAsync()
    {
        await _listener.DisposeAsync();
        await Served.StopAsync();
        await Served.StartAsync();
        _listener = await KafkaListener.StartAsync(Served.Node);
    }

    /// <returns>The new topic's name.</returns>
    public async Task<string> CreateAsync(int partitions = 1)
    {
        var topic = new TopicSpecification { Name = $"t{Guid.NewGuid():N}", NumPartitions = partitions, ReplicationFactor = 3 };
        await Admin.CreateTopicsAsync([topic]);
        return topic.Name;
    }

    /// <param name="settings">Pairs like a=b, separated by commas.</param>
    public IProducer<byte[]?, byte[]?> Producer(string settings = "") => new ProducerBuilder<byte[]?, byte[]?>(Config(settings)).Build();

    public IConsumer<byte[]?, byte[]?> Consumer(string settings = "") => new ConsumerBuilder<byte[]?, byte[]?>(
        Config($"group.id={Guid.NewGuid()},auto.offset.reset=earliest,check.crcs=true,fetch.wait.max.ms=50,{settings}")).Build();

    public Dictionary<string, string> Config(string settings)
    {
        Dictionary<string, string> config = new() { ["bootstrap.servers"] = Address, ["log_level"] = "0" };
        Array.ForEach(settings.Split(',', StringSplitOptions.RemoveEmptyEntries), pair => config[pair.Split('=')[0]] = pair.Split('=')[1]);
        return config;
    }
}

[CollectionDefinition(nameof(KafkaNode))]
public sealed class KafkaCollection : ICollectionFixture<KafkaNode>;

internal static class KafkaReading
{
    /// <summary>The client blocks, so it gets a thread of its own.</summary>
    public static Task<T> BlockAsync<T>(Func<T> call) => Task.Factory.StartNew(call, TaskCreationOptions.LongRunning);

    public static Task<List<ConsumeResult<TKey, TValue>>> TakeAsync<TKey, TValue>(this IConsumer<TKey, TValue> consumer, int count) =>
        BlockAsync<List<ConsumeResult<TKey, TValue>>>(() =>
            [.. Enumerable.Range(0, count).Select(_ => consumer.Consume(ServedNode.Patience) ?? throw new TimeoutException())]);
}
