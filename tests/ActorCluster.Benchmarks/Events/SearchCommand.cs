using System.CommandLine;
using System.Diagnostics;
using ActorCluster.Client;

namespace ActorCluster.Benchmarks.Events;

/// <summary><c>search</c>: searches a long topic on one node with a small heap, while a client publishes to it.</summary>
internal static class SearchCommand
{
    private const string Topic = "orders";
    private const int BatchEvents = 1000;

    public static Command Create()
    {
        var thousands = new Option<int>("--thousands") { Description = "The events, in thousands", DefaultValueFactory = _ => 1000 };
        var heap = new Option<long>("--heap") { Description = "The node's heap in MiB", DefaultValueFactory = _ => 384 };
        var command = new Command("search", "Measures searches of events, and the writes beside them") { thousands, heap };
        command.SetAction(async (parsed, _) =>
        {
            Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{parsed.GetValue(heap) << 20:x}");
            await using var node = new OwnBroker(version: null, nodes: 1);
            await node.StartAsync();
            await RunAsync(node.Client.Topics, parsed.GetValue(thousands));
            Console.WriteLine($"the node's memory: {node.Megabytes} MB");
        });
        return command;
    }

    private static async Task RunAsync(ITopicsClient topics, int batches)
    {
        var count = batches * BatchEvents;
        foreach (var numbers in Enumerable.Range(0, count).Chunk(BatchEvents))
        {
            await topics.PublishAsync(Topic, [.. numbers.Select(OrderOf)]);
        }

        Console.WriteLine($"without a search: {await WriteDuringAsync(topics, Task.Delay(TimeSpan.FromSeconds(2)))}");
        await MeasureAsync(topics, "text", new() { Text = "customer-777@" }, expected: batches);
        await MeasureAsync(topics, "condition", new() { Filter = new() { Where = ["$.total = 777"] } }, expected: batches);
        await MeasureAsync(topics, "text in a tenth of the events", new() { Text = "7@" }, expected: count / 10);

        var middle = await topics.ReadAsync(Topic, TopicStart.Offset(count / 2)).FirstAsync();
        var oneMillisecond = new EventSearch { Key = middle.Key, Since = middle.At, Until = middle.At.AddMilliseconds(1) };
        await MeasureAsync(topics, "time and key", oneMillisecond, expected: 1);
    }

    /// <summary>About 500 bytes, so a million do not fit the heap.</summary>
    private static NewEvent OrderOf(int number) => new("placed", $"order-{number}", $$"""
        {"note":"{{new string('x', 430)}}","mail":"customer-{{number % BatchEvents}}@example.com","total":{{number % BatchEvents}} }
        """);

    private static async Task MeasureAsync(ITopicsClient topics, string name, EventSearch search, long expected)
    {
        var searching = SearchAsync(topics, search, expected);
        var writes = await WriteDuringAsync(topics, searching);
        Console.WriteLine($"{name}: {await searching}; {writes}");
    }

    private static async Task<string> SearchAsync(ITopicsClient topics, EventSearch search, long expected)
    {
        var clock = Stopwatch.StartNew();
        long? firstPageMs = null;
        var found = 0L;
        var scanned = 0L;
        await foreach (var page in topics.SearchAsync(Topic, search))
        {
            firstPageMs ??= clock.ElapsedMilliseconds;
            found += page.Events.Count;
            scanned += page.Scanned;
        }

        ArgumentOutOfRangeException.ThrowIfNotEqual(found, expected);
        return $"{found:N0} found in {scanned:N0} events, {clock.Elapsed.TotalSeconds:F2} s, first page after {firstPageMs} ms";
    }

    private static async Task<string> WriteDuringAsync(ITopicsClient topics, Task work)
    {
        List<double> ms = [];
        do
        {
            var clock = Stopwatch.StartNew();
            await topics.PublishAsync(Topic, new NewEvent("visited", "", "{}"));
            ms.Add(clock.Elapsed.TotalMilliseconds);
        }
        while (!work.IsCompleted);

        return $"{ms.Count:N0} writes, {EventsCommand.Percentiles(ms)}";
    }
}
