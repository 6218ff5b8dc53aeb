using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Benchmarks.Events;

/// <summary><c>events</c>: the same loads on ActorCluster, or on a cluster of NATS or RabbitMQ that runs already.</summary>
internal sealed class EventsCommand(IBroker broker, TimeSpan duration, int size, List<string> topics)
{
    private const int Batch = 100;
    private const int EventsOfGroup = 40_000;

    private readonly byte[] _data = Encoding.UTF8.GetBytes($"\"{RandomNumberGenerator.GetHexString(size - 2)}\"");

    private OwnBroker? Cluster => broker as OwnBroker ?? (broker as KafkaBroker)?.Cluster;

    public static Command Create()
    {
        var nats = new Option<string?>("--nats") { Description = "Measure the JetStream cluster at this URL instead" };
        var rabbit = new Option<string?>("--rabbitmq") { Description = "Measure the RabbitMQ cluster at this URL instead" };
        var http1 = new Option<bool>("--http1") { Description = "A request of HTTP/1.1 for each publish, instead of the client library" };
        var http2 = new Option<bool>("--http2") { Description = "The same with HTTP/2" };
        var kafka = new Option<bool>("--kafka") { Description = "Use Confluent.Kafka instead of the client library" };
        var seconds = new Option<int>("--seconds") { Description = "Of each timed load", DefaultValueFactory = _ => 3 };
        var size = new Option<int>("--size") { Description = "Bytes of an event", DefaultValueFactory = _ => 256 };
        var waiting = new Option<int>("--waiting") { Description = "Events in the backlog", DefaultValueFactory = _ => 1_000_000 };
        var only = new Option<string?>("--only") { Description = "One part" };
        only.AcceptOnlyFromAmong("publish", "batches", "deliver", "backlog", "clients");
        var command = new Command("events", "Measures topics and groups")
        {
            nats, rabbit, http1, http2, kafka, seconds, size, waiting, only,
        };
        command.SetAction(async (parsed, _) =>
        {
            await using IBroker broker = parsed.GetValue(nats) is { } natsUrl ? new NatsBroker(natsUrl)
                : parsed.GetValue(rabbit) is { } rabbitUrl ? await RabbitBroker.ConnectAsync(rabbitUrl)
                : new OwnBroker(parsed.GetValue(http1) ? HttpVersion.Version11 : parsed.GetValue(http2) ? HttpVersion.Version20 : null);
            await ((broker as OwnBroker)?.StartAsync() ?? Task.CompletedTask);
            await using IBroker? other = parsed.GetValue(kafka) && broker is OwnBroker own ? new KafkaBroker(own) : null;
            await new EventsCommand(other ?? broker, TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(size), [])
                .RunAsync(parsed.GetValue(only), parsed.GetValue(waiting));
        });
        return command;
    }

    public static string Percentiles(List<double> ms)
    {
        ms.Sort();
        return $"p50 {ms[ms.Count / 2]:F2} ms, p99 {ms[ms.Count * 99 / 100]:F1} ms";
    }

    private static async Task<string> ReadAllAsync(int events, int readers, Func<Action<int>, CancellationToken, Task> read)
    {
        using var end = new CancellationTokenSource();
        var (clock, left) = (Stopwatch.StartNew(), events);
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = Enumerable.Range(0, readers).Select(_ => read(Got, end.Token)).ToList();
        await await Task.WhenAny([all.Task, .. reading]);
        var rate = (events - left) / clock.Elapsed.TotalSeconds;
        await end.CancelAsync();
        await Task.WhenAll(reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return $"{events - left:N0} events, {rate:N0}/s";

        void Got(int count)
        {
            if (Interlocked.Add(ref left, -count) <= 0)
            {
                all.TrySetResult();
            }
        }
    }

    private async Task RunAsync(string? only, int waiting)
    {
        if (only is "clients" && Cluster is { } cluster)
        {
            await CompareClientsAsync(cluster);
        }

        if (only is null or "publish")
        {
            await MeasureAsync("warm-up", topic => PublishAsync(topic, 64, 1, 3 * duration));
            foreach (var publishers in new[] { 64, 256 })
            {
                await MeasureAsync($"{publishers} publishers, batches of 1", topic => PublishAsync(topic, publishers, 1, duration));
            }
        }

        if (only is null or "publish" or "batches")
        {
            await MeasureAsync("warm-up of batches", topic => PublishAsync(topic, 4, Batch, 3 * duration));
            await MeasureAsync($"4 publishers, batches of {Batch}", topic => PublishAsync(topic, 4, Batch, duration));
            await MeasurePutsAsync();
        }

        if (only is null or "deliver")
        {
            foreach (var (what, members) in new[] { ("warm-up of a group", 1), ("group", 1), ("group", 4), ("group", 16) })
            {
                await MeasureAsync($"{what} of {members}", async topic =>
                {
                    await FillAsync(topic, EventsOfGroup);
                    return await ReadAllAsync(EventsOfGroup, members, (got, end) => broker.ConsumeAsync(topic, got, end));
                });
            }

            await MeasureAsync("warm-up of single deliveries", DeliverAsync);
            await MeasureAsync("publish to delivery", DeliverAsync);
        }

        if (only is null or "backlog")
        {
            await MeasureAsync("catch-up", topic => CatchUpAsync(topic, waiting));
        }

        // Not between the loads: a deletion starts an erasure, which would run during the next one.
        foreach (var topic in topics)
        {
            await broker.DeleteAsync(topic);
        }
    }

    /// <summary>The C# client and Confluent.Kafka take turns on one cluster, so that both meet the same machine.</summary>
    private async Task CompareClientsAsync(OwnBroker cluster)
    {
        await using var kafka = new KafkaBroker(cluster);
        await using var eager = new KafkaBroker(cluster, lingerMs: 1);
        (string Name, IBroker Client, int Publishers)[] loads =
            [("C#", cluster, 4), ("Kafka", kafka, 4), ("Kafka with linger.ms=1", eager, 4), ("C#", cluster, 32), ("Kafka", kafka, 32)];
        foreach (var round in new[] { "warm-up", "warm-up", "round 1", "round 2", "round 3" })
        {
            foreach (var (name, client, publishers) in loads)
            {
                await MeasureAsync($"{round}, {publishers} publishers, {name}", async topic =>
                {
                    var node = client is KafkaBroker asked && !await asked.IsAtLeaderAsync(topic) ? "a follower" : "the leader";
                    var load = new EventsCommand(client, duration, size, topics);
                    return $"{await load.PublishAsync(topic, publishers, Batch, duration)}, at {node}";
                });
            }
        }
    }

    private async Task MeasurePutsAsync()
    {
        if (broker is OwnBroker own)
        {
            await MeasureAsync("puts beside batches", async topic =>
            {
                var publishing = PublishAsync(topic, 4, Batch, duration);
                return $"{await PutAsync(own, publishing)}; batches {await publishing}";
            });
            await MeasureAsync("puts alone", _ => PutAsync(own, Task.Delay(duration)));
        }
    }

    private async Task MeasureAsync(string what, Func<string, Task<string>> measure)
    {
        var topic = $"benchmark-{Guid.NewGuid():N}";
        await broker.CreateAsync(topic);
        Console.WriteLine($"{what}: {await measure(topic)}");
        topics.Add(topic);
    }

    private async Task<string> PublishAsync(string topic, int publishers, int batch, TimeSpan time)
    {
        var processor = Cluster?.ProcessorSeconds;
        var clock = Stopwatch.StartNew();
        var times = await Task.WhenAll(Enumerable.Range(0, publishers).Select(async _ =>
        {
            List<double> ms = [];
            for (var began = clock.Elapsed; began < time; began = clock.Elapsed)
            {
                await broker.PublishAsync(topic, _data, batch);
                ms.Add((clock.Elapsed - began).TotalMilliseconds);
            }

            return ms;
        }));
        var events = times.Sum(ms => ms.Count) * batch;
        var cost = Cluster is { } own ? $", servers {(own.ProcessorSeconds - processor) * 1e6 / events:F0} us an event" : "";
        return $"{events / clock.Elapsed.TotalSeconds:N0}/s, {Percentiles([.. times.SelectMany(ms => ms)])}{cost}";
    }

    private static async Task<string> PutAsync(OwnBroker own, Task until)
    {
        List<double> ms = [];
        for (; !until.IsCompleted; await Task.Delay(5))
        {
            var began = Stopwatch.GetTimestamp();
            await own.Client.Keys.PutAsync("benchmark", "1");
            ms.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        return Percentiles(ms);
    }

    private async Task<string> DeliverAsync(string topic)
    {
        var sample = await Deliveries.MeasureAsync(broker, topic, _data, duration);
        return $"p50 {sample.MedianMs:F2} ms, p99 {sample.P99Ms:F1} ms";
    }

    private async Task<string> CatchUpAsync(string topic, int events)
    {
        const int Parts = 4;
        for (var part = 1; part <= Parts; part++)
        {
            await FillAsync(topic, (events * part / Parts) - (events * (part - 1) / Parts));
            if (broker is OwnBroker filled)
            {
                Console.WriteLine($"memory with {events * part / Parts:N0} events: {filled.Megabytes} MB");
            }
        }

        if (broker is OwnBroker own)
        {
            var clock = Stopwatch.StartNew();
            await own.StartAsync();
            Console.WriteLine($"all serve {clock.Elapsed.TotalSeconds:F1} s after kill -9, with {own.Megabytes} MB");
        }

        return await ReadAllAsync(events, 1, (got, end) => broker.StreamAsync(topic, got, end));
    }

    private Task FillAsync(string topic, int events) => Parallel.ForEachAsync(
        Enumerable.Range(0, events).Chunk(Batch),
        new ParallelOptions { MaxDegreeOfParallelism = 4 },
        (batch, _) => new ValueTask(broker.PublishAsync(topic, _data, batch.Length)));
}
