using ActorCluster.MultiNode.Tests.Faults;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

/// <summary>Transactional producers with default settings. An outage finds some in each of their calls.</summary>
[Long]
public sealed class ProducerRestartSpec
{
    private const int Producers = 12;

    private readonly int[] _committedInRound = new int[Producers];
    private volatile int _round = 1;
    private volatile bool _isOver;

    [Fact]
    public async Task Producers_commit_again_after_all_nodes_were_killed()
    {
        await using var cluster = await FaultCluster.StartAsync(servesKafka: true);
        await RunAsync(string.Join(',', cluster.KafkaAddresses), async () =>
        {
            await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
            cluster.Nodes.ToList().ForEach(node => node.Start());
            await cluster.WhenServingAsync();
        });
    }

    [Fact]
    public async Task Producers_commit_again_after_the_only_node_has_restarted()
    {
        var node = new KafkaNode { Settings = "" };
        await node.InitializeAsync();
        try
        {
            await RunAsync(node.Address, node.RestartAsync);
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    private async Task RunAsync(string brokers, Func<Task> restart)
    {
        var workers = Enumerable.Range(0, Producers).Select(number => KafkaLoad.Run(() => Work(brokers, number))).ToList();
        try
        {
            await WhenAllHaveCommittedAsync();
            while (_round <= 2)
            {
                await restart();
                _round++;
                await WhenAllHaveCommittedAsync();
            }
        }
        finally
        {
            _isOver = true;
        }

        await Task.WhenAll(workers).WaitAsync(ServedNode.Patience);
    }

    private Task WhenAllHaveCommittedAsync() =>
        Eventually.HoldsAsync($"all producers have committed in round {_round}", () => _committedInRound.Min() == _round);

    /// <summary>As in an application, any error starts a new producer.</summary>
    private void Work(string brokers, int number)
    {
        var name = $"worker-{number}";
        using var consumer = new ConsumerBuilder<Null, Null>(new ConsumerConfig { GroupId = name }).SetLogHandler((_, _) => { }).Build();
        var config = new ProducerConfig { BootstrapServers = brokers, TransactionalId = name };
        config.Set("log_level", "0");
        while (!_isOver)
        {
            using var producer = new ProducerBuilder<Null, Null>(config).Build();
            if (Record.Exception(() => Commit(producer, consumer.ConsumerGroupMetadata, number)) is { } failure)
            {
                Assert.IsAssignableFrom<KafkaException>(failure);
            }
        }
    }

    private void Commit(IProducer<Null, Null> producer, IConsumerGroupMetadata group, int number)
    {
        var timeout = TimeSpan.FromSeconds(30);
        producer.InitTransactions(timeout);
        for (var offset = 0; !_isOver; offset++)
        {
            var round = _round;
            producer.BeginTransaction();
            producer.Produce("copies", new());
            producer.SendOffsetsToTransaction([new("copies", 0, offset)], group, timeout);
            producer.CommitTransaction(timeout);
            Volatile.Write(ref _committedInRound[number], round);
        }
    }
}
