using ActorCluster.Client;
using ActorCluster.MultiNode.Tests.Faults;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Snapshots;

[Long]
public sealed class InterruptedRowTransferTests
{
    private const int Streams = 10;

    /// <summary>With such small chunks, the differing rows take a thousand round trips.</summary>
    private const string Settings = FullDiskRecovery.NoHold
        + "actorcluster { snapshot.bytes = 256KiB, raft { tick = 50ms, compaction.max-chunk-bytes = 1KiB } }";

    private readonly Random _random = new(1);
    private readonly Dictionary<string, string> _values = [];
    private readonly List<(string Stream, string Data)> _events = [];

    [Fact]
    public async Task A_member_gets_all_rows_although_it_is_killed_during_their_transfer_and_then_its_leader()
    {
        await using var cluster = await FaultCluster.StartAsync(settings: Settings);
        await WriteAsync(cluster, keys: 100);
        await cluster.WhenServingAsync();
        var leader = await cluster.LeaderAsync();
        var behind = cluster.Nodes.First(node => node != leader);

        await MissWritesAndBeginTransferAsync(cluster, behind);
        await MissWritesAndBeginTransferAsync(cluster, behind);
        await (await cluster.LeaderAsync()).KillAsync();
        await cluster.WhenServingAsync();

        using var client = new ActorClusterClient(cluster.Calls(behind));
        foreach (var (key, value) in _values)
        {
            Assert.Equal(value, $"{(await client.Keys.GetAsync(key))?.Value}");
        }

        foreach (var stream in _events.GroupBy(each => each.Stream, each => each.Data))
        {
            Assert.Equal(stream, await client.Streams.ReadAsync("t", stream.Key).Select(each => each.DataAs<string>()).ToListAsync());
        }
    }

    /// <summary>If snapshots lag on a busy machine, the member catches up in another way, and has to miss further writes.</summary>
    private async Task MissWritesAndBeginTransferAsync(FaultCluster cluster, FaultNode behind)
    {
        for (var attempt = 0; attempt < 5; attempt++)
        {
            await behind.KillAsync();
            await WriteAsync(cluster, keys: 20);
            var before = Transfers();
            behind.Start();
            var caughtUp = cluster.WhenServingAsync(behind);
            await Eventually.HoldsAsync("the member catches up", () => Transfers() > before || caughtUp.IsCompletedSuccessfully);
            if (Transfers() > before)
            {
                return;
            }
        }

        Assert.Fail($"no transfer has compared rows:\n{cluster.Log}");

        int Transfers() => behind.Output.Count(line => line.Contains("compares its rows"));
    }

    private async Task WriteAsync(FaultCluster cluster, int keys)
    {
        using var client = new ActorClusterClient(cluster.Calls(await cluster.LeaderAsync()));
        await client.Topics.ConfigureAsync("t", new() { IndexByKey = true });
        for (var number = 0; number < keys; number++)
        {
            var key = $"key-{number}";
            _values[key] = _random.GetHexString(50_000);
            _events.Add(($"stream-{number % Streams}", _random.GetHexString(500)));
            await client.Keys.PutAsync(key, _values[key]);
            await client.Topics.PublishAsync("t", NewEvent.Of("", _events[^1].Stream, _events[^1].Data));
        }
    }
}
