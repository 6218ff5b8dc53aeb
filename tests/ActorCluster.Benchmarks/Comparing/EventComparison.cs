using System.Security.Cryptography;
using System.Text;
using ActorCluster.Benchmarks.Events;
using ActorCluster.TemplateShop;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>Three nodes beside JetStream, each with its .NET client on one connection. Each turn has a new topic.</summary>
internal static class EventComparison
{
    private const int Batch = 100;

    private static readonly byte[] Small = DataOf(256);

    private static readonly Load<IBroker>[] Loads =
    [
        Publishes("Events/s of 256 bytes, 64 publishers", Small, publishers: 64, batch: 1),
        new(DeliverAsync, new Row("Publish to delivery, p50 in ms", turn => turn.Sample.MedianMs)),
        Publishes($"Events/s of 256 bytes, 4 publishers of batches of {Batch}", Small, publishers: 4, Batch),
        Publishes("Events/s of 10 KB in such batches", DataOf(10_000), publishers: 4, Batch) with { NeedsWarmUp = false },
    ];

    public static async Task<string> RunAsync(Plan plan)
    {
        await using var started = new Started();
        List<Contender<IBroker>> brokers = [];
        foreach (var build in plan.Builds)
        {
            var nodes = await build.StartNodesAsync(started);
            brokers.Add(new(build.Name, nodes, nodes.ProcessIds));
        }

        if (plan.HasPeers)
        {
            brokers.Add(await StartPeerAsync(started, "JetStream", flushes: false));
            if (await NatsCluster.CanFlushAsync())
            {
                brokers.Add(await StartPeerAsync(started, "JetStream, flushing", flushes: true));
            }
        }

        return await new Comparison<IBroker>(plan, brokers, Loads).RunAsync("Events");
    }

    private static async Task<Contender<IBroker>> StartPeerAsync(Started started, string name, bool flushes)
    {
        var servers = started.Add(new NatsCluster());
        await servers.StartAsync(flushes);
        return new(name, started.Add(new NatsBroker(servers.Url)), servers.ProcessIds, IsPeer: true);
    }

    private static byte[] DataOf(int bytes) => Encoding.UTF8.GetBytes($"\"{RandomNumberGenerator.GetHexString(bytes - 2)}\"");

    private static Load<IBroker> Publishes(string title, byte[] data, int publishers, int batch) => new(
        async (broker, seconds) =>
        {
            var topic = await CreateTopicAsync(broker);
            var calls = await Sample.OfCallersAsync(publishers, seconds, _ => broker.PublishAsync(topic, data, batch));
            return calls with { Count = calls.Count * batch };
        },
        Row.Rate(title));

    private static async Task<Sample> DeliverAsync(IBroker broker, double seconds) =>
        await Deliveries.MeasureAsync(broker, await CreateTopicAsync(broker), Small, TimeSpan.FromSeconds(seconds));

    private static async Task<string> CreateTopicAsync(IBroker broker)
    {
        var topic = $"benchmark-{Guid.NewGuid():N}";
        await broker.CreateAsync(topic);
        return topic;
    }
}
