using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// Three node processes with heaps of 384 MiB, each with its own network interface, and a disk in memory that cannot hold its events twice.
/// It needs root.
/// </summary>
/// <param name="storedMegabytes">The events that all members have.</param>
/// <param name="missedMegabytes">The events that a follower misses in each step.</param>
/// <param name="report">Takes a line for each step.</param>
internal sealed class FullDiskRecovery(int storedMegabytes, int missedMegabytes, Action<string> report) : IAsyncDisposable
{
    /// <summary>With these settings, a member that was away needs a snapshot.</summary>
    public const string NoHold = "\nactorcluster.raft { hold.max-bytes = 0, compaction.tail-entries = 2 }\n";

    private const string Steady = "\nactorcluster { raft.tick = 100ms, requests.timeout = 30s }\n";
    private const string HeapVariable = "DOTNET_GCHeapHardLimit";
    private const string HeapLimit = "0x18000000";
    private const int EventsOfStream = 10;

    private readonly NamespaceNetwork _network = new(3);
    private readonly List<SmallDisk> _disks = [];
    private FaultCluster _cluster = null!;
    private int _published;

    public required int DiskMegabytes { get; init; }

    /// <summary>Whether the events are small, incompressible, and spread over streams. Their index more than doubles their space.</summary>
    public bool HasStreams { get; init; }

    /// <summary>Is told if a step costs too much.</summary>
    public Action<string> OnExcess { get; init; } = Assert.Fail;

    /// <summary>The limit of each wait. It takes minutes to build, compare or compact an index of a gigabyte.</summary>
    private TimeSpan Timeout => TimeSpan.FromSeconds(180 + storedMegabytes);

    private int EventsOfMegabyte => HasStreams ? 1024 : 128;

    /// <summary>Describes the disks, and quotes the end of each node's log.</summary>
    public IEnumerable<string> Diagnose() => _cluster.Nodes.SelectMany(
        node => node.Output.TakeLast(40).Append($"{node.Name} uses {UsedMegabytes(node)} of {DiskMegabytes} MiB"));

    public async Task FillAsync(string settings)
    {
        _cluster = await FaultCluster.LayOutAsync(_network, Steady + settings);
        foreach (var node in _cluster.Nodes)
        {
            node.DataDirectory = Directory.CreateDirectory($"{node.DataFolder}-disk").FullName;
            node.Variables[HeapVariable] = HeapLimit;
            _disks.Add(await SmallDisk.MountAsync(node.DataDirectory, DiskMegabytes));
        }

        await StartAllAsync();
        if (HasStreams)
        {
            using var client = new ActorClusterClient(_cluster.Calls(await _cluster.LeaderAsync()));
            await client.Topics.ConfigureAsync("orders", new() { IndexByKey = true });
        }

        await PublishAsync(storedMegabytes);
        report($"filled: {UsedMegabytes(_cluster.Nodes[0])} of {DiskMegabytes} MiB used");
    }

    public async Task RestartWithAsync(string settings)
    {
        await WhenServingAsync();
        await Task.WhenAll(_cluster.Nodes.Select(node => node.KillAsync()));
        await Task.WhenAll(_cluster.Nodes.Select(node => File.AppendAllTextAsync(node.SettingsFile, settings)));
        await StartAllAsync();
    }

    /// <summary>A follower misses events, and may receive twice their size.</summary>
    /// <returns>Whether it has received a snapshot.</returns>
    public async Task<bool> CatchUpAsync(string step, bool deletesTopic)
    {
        var leader = await _cluster.LeaderAsync();
        var follower = _cluster.Nodes.First(node => node != leader);
        using var client = new ActorClusterClient(_cluster.Calls(leader));
        await client.Topics.PublishAsync("scratch", NewEvent.Of("", "", 1));
        await WhenServingAsync();
        var usedPercent = 100 * UsedMegabytes(follower) / DiskMegabytes;
        await follower.KillAsync();
        await PublishAsync(missedMegabytes);
        var erasures = _cluster.Nodes.ToDictionary(node => node, ErasuresOf);
        if (deletesTopic)
        {
            await client.Topics.DeleteAsync("scratch");

            // While entries are held for the follower, the topic's bytes stay too.
            var holds = !(await File.ReadAllTextAsync(leader.SettingsFile)).Contains(NoHold);
            await WhenErasedAsync(holds ? [] : [leader]);
        }

        var snapshots = _cluster.SnapshotsReceived;
        var bytesBefore = await ReceivedBytesAsync(follower);
        var clock = Stopwatch.StartNew();
        follower.Start();
        await WhenServingAsync();
        var received = (await ReceivedBytesAsync(follower) - bytesBefore) >> 20;
        var isSnapshot = _cluster.SnapshotsReceived > snapshots;
        report($"{step}: on a disk {usedPercent}% full, a follower missed {missedMegabytes} MiB and received {received} MiB "
            + $"{(isSnapshot ? "with" : "without")} a snapshot, in {clock.Elapsed.TotalSeconds:F1} s");
        Assert.True(received >= missedMegabytes / 2, "the kernel has not counted the transfer");
        Limit($"the catch-up {step}", received, 2 * missedMegabytes);
        await AssertEventsAsync(follower);

        // An erasure rewrites the index. The next step must not compete with that for the disk.
        await WhenErasedAsync(deletesTopic && HasStreams ? _cluster.Nodes : []);
        return isSnapshot;

        Task WhenErasedAsync(IEnumerable<FaultNode> nodes) =>
            WaitAsync("the topic is erased", () => Task.FromResult(nodes.All(node => ErasuresOf(node) > erasures[node])));
    }

    /// <summary>The backup may have 1.1 times the events' size, and must fit the emptied disks.</summary>
    public async Task BackUpAndRestoreAsync()
    {
        var first = _cluster.Nodes[0];
        var backup = Path.ChangeExtension(first.SettingsFile, "backup");
        await RunAsync("snapshot", "save", backup, "--endpoints", first.Client);
        var savedMegabytes = new FileInfo(backup).Length >> 20;
        report($"backup: {savedMegabytes} MiB, of {_published / EventsOfMegabyte} MiB of events");
        Limit("the backup", savedMegabytes, 1.1 * _published / EventsOfMegabyte);

        await Task.WhenAll(_cluster.Nodes.Select(node => node.KillAsync()));
        var clock = Stopwatch.StartNew();
        foreach (var node in _cluster.Nodes)
        {
            node.LoseFolder();
            Assert.Matches(@"restored \d+ of \d+ MiB", (await RunAsync(
                "snapshot", "restore", "--resume", backup, "--data", node.DataDirectory)).Error);
            report($"restore: unpacked for node {node.Number}");
        }

        await StartAllAsync();
        report($"restore: {UsedMegabytes(first)} of {DiskMegabytes} MiB used; {clock.Elapsed.TotalSeconds:F1} s for three nodes in turn");
        await PublishAsync(1);
        await AssertEventsAsync(first);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_cluster.Nodes.Where(node => node.IsRunning).Select(node => node.KillAsync()));
        await Task.WhenAll(_disks.Select(disk => disk.DisposeAsync().AsTask()));
        await _cluster.DisposeAsync();
    }

    /// <summary>With its key and its frame, an event of a stream takes 1 KiB.</summary>
    private string DataOf(int number)
    {
        if (!HasStreams)
        {
            return $"{number}".PadRight((1 << 20) / EventsOfMegabyte, 'x');
        }

        var bytes = new byte[498];
        new Random(number).NextBytes(bytes);
        return Convert.ToHexString(bytes);
    }

    /// <summary>The prime scatters consecutive events over all streams.</summary>
    private string KeyOf(int number) =>
        HasStreams ? $"order-{number * 104_729L % (storedMegabytes * EventsOfMegabyte / EventsOfStream)}" : "";

    private static int ErasuresOf(FaultNode node) => node.Output.Count(line => line.Contains("have left this node's files"));

    private long UsedMegabytes(FaultNode node) => DiskMegabytes - (DiskSpace.Of(node.DataDirectory)!.Value.FreeBytes >> 20);

    private void Limit(string what, long megabytes, double maxMegabytes)
    {
        if (megabytes > maxMegabytes)
        {
            OnExcess($"{what} has {megabytes} MiB, but may have only {maxMegabytes:F0} MiB");
        }
    }

    private Task WhenServingAsync() => WaitAsync("the nodes serve", () => _cluster.AreServingAsync());

    private async Task WaitAsync(string what, Func<Task<bool>> condition)
    {
        await Eventually.GetAsync(what, async () => Crashed() is not null || await condition() ? what : null, timeout: Timeout);
        Assert.True(Crashed() is null, $"{Crashed()?.Name} has ended by itself");

        FaultNode? Crashed() => _cluster.Nodes.FirstOrDefault(node => !node.IsRunning && !node.IsDead);
    }

    private async Task StartAllAsync()
    {
        _cluster.Nodes.ToList().ForEach(node => node.Start());
        await WhenServingAsync();
    }

    private async Task PublishAsync(int megabytes)
    {
        using var client = new ActorClusterClient(_cluster.Calls(await _cluster.LeaderAsync()));
        foreach (var numbers in Enumerable.Range(_published, megabytes * EventsOfMegabyte).Chunk(EventsOfMegabyte / 2))
        {
            await client.Topics.PublishAsync("orders", [.. numbers.Select(number => NewEvent.Of("", KeyOf(number), DataOf(number)))]);
            _published += numbers.Length;
        }
    }

    private async Task AssertEventsAsync(FaultNode node)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using var client = new ActorClusterClient(_cluster.Calls(node));
        await using var events = client.Topics.SubscribeAsync("orders", 1, timeout.Token).GetAsyncEnumerator();
        for (var number = 0; number < _published; number++)
        {
            Assert.True(await events.MoveNextAsync() && events.Current.DataAs<string>() == DataOf(number), $"event {number} is wrong");
        }

        if (HasStreams)
        {
            var key = KeyOf(_published - 1);
            var expected = Enumerable.Range(0, _published).Where(number => KeyOf(number) == key).Select(DataOf);
            Assert.Equal(expected, await client.Streams.ReadAsync("orders", key).Select(each => each.DataAs<string>()).ToListAsync());
        }
    }

    /// <summary>All bytes that have reached the node's network interfaces, as the kernel counts them.</summary>
    private async Task<long> ReceivedBytesAsync(FaultNode node)
    {
        var prefix = _network.CommandPrefix(node.Number);
        var links = await Tool.RunAsync(new ProcessStartInfo(prefix[0], [.. prefix.Skip(1), prefix[0], "-json", "-stats", "link"]));
        return JsonElement.Parse(links.Output).EnumerateArray()
            .Sum(link => link.GetProperty("stats64").GetProperty("rx").GetProperty("bytes").GetInt64());
    }

    private async Task<ToolResult> RunAsync(params string[] arguments)
    {
        var start = _network.AsClient(OwnProcess.Command(arguments));
        start.Environment[HeapVariable] = HeapLimit;
        var result = await Tool.RunAsync(start, timeout: Timeout);
        Assert.True(result.ExitCode == 0, result.ToString());
        return result;
    }
}
