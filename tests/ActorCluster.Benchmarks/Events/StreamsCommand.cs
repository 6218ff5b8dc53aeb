using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Tests.Harness;
using JasperFx.Events;
using Marten;

namespace ActorCluster.Benchmarks.Events;

public sealed record Credited(long Amount);

public sealed class Wallet
{
    public string Id { get; set; } = "";

    public long Balance { get; set; }

    public void Apply(Credited credited) => Balance += credited.Amount;
}

/// <summary><c>streams</c>: loads and updates aggregates of 20 events on one node, or in Marten.</summary>
internal static class StreamsCommand
{
    private const string Topic = "wallets";
    private const int EventsEach = 20;
    private const int Loaded = 10_000;
    private const int Updated = 2000;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    public static Command Create()
    {
        var marten = new Option<string?>("--marten") { Description = "Measure Marten instead, with this connection string" };
        var entities = new Option<int>("--entities") { Description = "Load among 10,000 and among so many streams; 0: update instead" };
        var command = new Command("streams", "Measures event sourcing") { marten, entities };
        command.SetAction(async (parsed, _) =>
        {
            if (parsed.GetValue(marten) is { } postgres)
            {
                await UpdateInMartenAsync(postgres);
                return;
            }

            await using var node = new OwnBroker(version: null, nodes: 1);
            await node.StartAsync();
            await (parsed.GetValue(entities) is > 0 and var count ? LoadAsync(node, count) : UpdateAsync(node.Client));
        });
        return command;
    }

    private static async Task LoadAsync(OwnBroker node, int entities)
    {
        await FillAsync(node.Client, 0, Loaded, EventsEach);
        foreach (var count in new[] { Loaded, entities })
        {
            // Keys sort as text, so the others lie between the loaded ones.
            await FillAsync(node.Client, Loaded, count, eventsEach: 2);
            await node.StartAsync();
            await MeasureAsync($"load among {count:N0}", 1, async _ =>
            {
                var loaded = await node.Client.Streams.Of<Wallet>(Topic).LoadAsync($"{Random.Shared.Next(Loaded)}");
                ArgumentOutOfRangeException.ThrowIfNotEqual(loaded.State!.Balance, EventsEach);
            });
            Console.WriteLine($"memory: {node.Megabytes} MB");
        }
    }

    private static async Task UpdateAsync(ActorClusterClient client)
    {
        await FillAsync(client, 0, Updated, EventsEach);
        await MeasureUpdatesAsync(key => client.Streams.Of<Wallet>(Topic).UpdateAsync(key, _ => [new Credited(1)]));
    }

    private static async Task UpdateInMartenAsync(string postgres)
    {
        await using var store = DocumentStore.For(options =>
        {
            options.Connection(postgres);
            options.Events.StreamIdentity = StreamIdentity.AsString;
            options.Projections.LiveStreamAggregation<Wallet>();
        });
        await store.Advanced.Clean.DeleteAllEventDataAsync();
        foreach (var keys in Enumerable.Range(0, Updated).Chunk(50))
        {
            await using var session = store.LightweightSession();
            Array.ForEach(keys, key => session.Events.Append($"{key}", Enumerable.Repeat<object>(new Credited(1), EventsEach)));
            await session.SaveChangesAsync();
        }

        await MeasureUpdatesAsync(async key =>
        {
            await using var session = store.LightweightSession();
            (await session.Events.FetchForWriting<Wallet>(key)).AppendOne(new Credited(1));
            await session.SaveChangesAsync();
        });
    }

    /// <summary>The events of a key are a thousand offsets apart.</summary>
    private static async Task FillAsync(ActorClusterClient client, int from, int to, int eventsEach)
    {
        await client.Topics.UpdateAsync(Topic, new() { IndexByKey = true });
        await Parallel.ForEachAsync(
            Enumerable.Range(from, to - from).Chunk(1000).SelectMany(keys => Enumerable.Repeat(keys, eventsEach)),
            async (keys, end) => await client.Topics.PublishAsync(
                Topic, [.. keys.Select(key => new NewEvent(nameof(Credited), $"{key}", """{"amount":1}"""))], end));
    }

    /// <summary>Each writer has its own keys, so no update conflicts.</summary>
    private static async Task MeasureUpdatesAsync(Func<string, Task> update)
    {
        foreach (var writers in new[] { 16, 1 })
        {
            await MeasureAsync(
                $"load and append, {writers} writers", writers,
                writer => update($"{(Random.Shared.Next(Updated / writers) * writers) + writer}"));
        }
    }

    /// <summary>The first of two runs warms up.</summary>
    private static async Task MeasureAsync(string what, int callers, Func<int, Task> call)
    {
        await RunAsync(2 * Duration);
        var ms = await RunAsync(Duration);
        Console.WriteLine($"{what}: {ms.Count / Duration.TotalSeconds:N0}/s, {EventsCommand.Percentiles(ms)}");

        async Task<List<double>> RunAsync(TimeSpan time)
        {
            var clock = Stopwatch.StartNew();
            var all = await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
            {
                List<double> times = [];
                for (var began = clock.Elapsed; began < time; began = clock.Elapsed)
                {
                    await call(caller);
                    times.Add((clock.Elapsed - began).TotalMilliseconds);
                }

                return times;
            }));
            return [.. all.SelectMany(times => times)];
        }
    }
}
