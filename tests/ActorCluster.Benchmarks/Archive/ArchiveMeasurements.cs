using System.Diagnostics;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Archive;
using ActorCluster.MultiNode.Tests.Harness;
using ActorCluster.Server.Nodes;

namespace ActorCluster.Benchmarks.Archive;

/// <summary>Each measurement starts three nodes that archive to an empty location.</summary>
internal sealed class ArchiveMeasurements(string location, string keyFile)
{
    private const int Clients = 64;
    private const int BatchEvents = 250;
    private const int BatchesBetweenWaits = 1000;
    private const string HeapVariable = "DOTNET_GCHeapHardLimit";
    private const string HeapOf384MiB = "0x18000000";

    private static readonly TimeSpan UploadPeriod = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CountedTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private string[] Archive => [location, "--key-file", keyFile];

    private string Settings =>
        $"actorcluster.archive {{ location = {JsonSerializer.Serialize(location)}, key-file = {JsonSerializer.Serialize(keyFile)} }}";

    public async Task CompareRatesAsync(int rounds)
    {
        await using var plain = await LocalCluster.StartAsync();
        await using var archived = await LocalCluster.StartAsync(Settings);
        await using var without = await ConnectAsync(plain);
        await using var with = await ConnectAsync(archived);
        await ArchiveEnd.WaitForAsync(with, Archive);
        await CompareAsync("puts", client => client.Keys.PutAsync($"{Random.Shared.Next(10_000)}", RandomJson(256)));
        await CompareAsync("small events", client => client.Topics.PublishAsync("t", EventOf(100)));
        await ArchiveEnd.WaitForAsync(with, Archive);

        async Task CompareAsync(string load, Func<IActorCluster, Task> write)
        {
            await Task.WhenAll(RateAsync(() => write(without)), RateAsync(() => write(with)));
            List<(double Without, double With)> pairs = [];
            while (pairs.Count < rounds)
            {
                pairs.Add((await RateAsync(() => write(without)), await RateAsync(() => write(with))));
            }

            var ratios = string.Join(", ", pairs.Select(pair => $"{pair.With / pair.Without:F2}"));
            var before = pairs.Average(pair => pair.Without);
            var after = pairs.Average(pair => pair.With);
            Console.WriteLine($"{load}: {before:F0}/s without, {after:F0}/s with the archive, ratio {after / before:F2} ({ratios})");
        }
    }

    /// <summary>The figures leave out bases and retention, which run a few times a day.</summary>
    public async Task CountRequestsAsync(RequestCounter counter)
    {
        await using var cluster = await LocalCluster.StartAsync(Settings);
        await using var client = await ConnectAsync(cluster);
        await CountAsync("a space that is written all the time", () => client.Keys.PutAsync("k", "v"));
        await CountAsync("an idle space", () => Task.CompletedTask);

        async Task CountAsync(string load, Func<Task> write)
        {
            await write();
            await ArchiveEnd.WaitForAsync(client, Archive);
            await Task.Delay(UploadPeriod);
            counter.ByMethod.Clear();
            var clock = Stopwatch.StartNew();
            while (clock.Elapsed < CountedTime)
            {
                await Task.WhenAll(write(), Task.Delay(50));
            }

            var daily = counter.ByMethod.Select(each => $"{each.Value / clock.Elapsed.TotalDays:F0} {each.Key} ({each.Value} counted)");
            Console.WriteLine($"requests a day for {load}: {string.Join(", ", daily.DefaultIfEmpty("none"))}");
        }
    }

    public async Task TimeRestoreAsync(int megabytes, string data)
    {
        var events = await FillAsync(megabytes);
        var clock = Stopwatch.StartNew();
        var start = OwnProcess.Command(["archive", "restore", .. Archive, "--data", data]);
        start.Environment[HeapVariable] = HeapOf384MiB;
        await using var restore = new ChildProgram(start);
        if (await restore.WhenEndedAsync() != 0)
        {
            throw new InvalidOperationException($"the restore failed: {restore.Output}");
        }

        Console.WriteLine($"restore of {megabytes} MB of events with a 384 MiB heap: {clock.Elapsed.TotalSeconds:F1} s");
        clock.Restart();
        await using var node = new MemberProcess(data, "n1");
        node.Start(join: null, (HeapVariable, HeapOf384MiB));
        await using var client = new ActorClusterClient(node.Client, Timeout);
        if (await client.Topics.GetAsync("t") is var topic && (topic?.FirstOffset, topic?.LastOffset) != (1, events))
        {
            throw new InvalidOperationException($"the restored topic should have {events} events: {topic}");
        }

        Console.WriteLine($"a node with that heap serves them after {clock.Elapsed.TotalSeconds:F1} s more");
    }

    private static async Task<ActorClusterClient> ConnectAsync(LocalCluster cluster) => new((await cluster.LeaderAsync()).Client, Timeout);

    private static NewEvent EventOf(int bytes) => new("", $"{Random.Shared.Next(1000)}", RandomJson(bytes));

    private static byte[] RandomJson(int bytes)
    {
        Span<byte> random = stackalloc byte[(bytes - 2) * 3 / 4];
        Random.Shared.NextBytes(random);
        return Encoding.ASCII.GetBytes($"\"{Convert.ToBase64String(random)}\"");
    }

    /// <summary>A turn's first period is not counted: it has the other cluster's last upload, and none of its own.</summary>
    private static async Task<double> RateAsync(Func<Task> write)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
        {
            var count = 0;
            while (clock.Elapsed < 3 * UploadPeriod)
            {
                count += clock.Elapsed < UploadPeriod ? 0 : 1;
                await write();
            }

            return count;
        }));
        return counts.Sum() / (2 * UploadPeriod.TotalSeconds);
    }

    /// <returns>The number of events, of 1,000 bytes each. The cluster and its disks are gone by then.</returns>
    private async Task<long> FillAsync(int megabytes)
    {
        await using var cluster = await LocalCluster.StartAsync(Settings);
        await using var client = await ConnectAsync(cluster);
        await ArchiveEnd.WaitForAsync(client, Archive);
        var events = megabytes * 1000;

        // The nodes can take events faster than a store on the same cores.
        foreach (var batches in Enumerable.Range(0, events / BatchEvents).Chunk(BatchesBetweenWaits))
        {
            await Parallel.ForEachAsync(batches, async (_, cancellation) =>
                await client.Topics.PublishAsync("t", [.. Enumerable.Repeat(1000, BatchEvents).Select(EventOf)], cancellation));
            await ArchiveEnd.WaitForAsync(client, Archive);
        }

        return events;
    }
}
