using ActorCluster.Backups;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.MultiNode.Tests.Spaces;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

[Long]
public sealed class RestoredEventsTests
{
    private const int Count = 2000;

    [Theory]
    [InlineData("")]
    [InlineData(FaultCluster.SqlJournal)]
    public async Task Compressed_batches_stay_small_and_restored_spaces_keep_their_events_when_the_backup_is_deleted(string journal)
    {
        await using var old = new SpaceCluster { Count = 1, Settings = journal };
        await old.InitializeAsync();
        await old.Client.Spaces.CreateAsync("a");
        await old.Client.InSpace("a").Topics.PublishAsync("t", [.. Enumerable.Range(0, 20).Select(n => new NewEvent("", "", DataOf(n)))]);
        await ProduceCompressedAsync(old);
        var backup = Path.Combine(old.Nodes[0].Folder, "all.backup");
        Assert.Equal(0, (await old.Nodes[0].RunAsync("snapshot", "save", backup)).ExitCode);
        Assert.InRange(new FileInfo(backup).Length, 1, 1 << 20);

        await using var restored = new SpaceCluster { Count = 1, Settings = journal };
        await restored.StartAsync(
            node => CommandLine.RunAsync("snapshot", "restore", backup, "--data", node.Folder, "--resume"));
        await restored.WhenAsync("a", SpaceState.Awake);
        await using (var file = File.OpenRead(backup))
        {
            await restored.Client.Spaces.RestoreAsync("copy", file, new() { FromSpace = "default" });
        }

        var unpacked = Path.Combine(restored.Nodes[0].Folder, BackupFile.RestoreName);
        Assert.Equal(2, Directory.GetFiles(RestoreFolder.EventsBeside(unpacked), "*.events").Length);
        File.Delete(unpacked);
        await Eventually.HoldsAsync("the unpacked events go", () => !Directory.Exists(RestoreFolder.EventsBeside(unpacked)));

        foreach (var (space, count) in new[] { ("default", Count), ("copy", Count), ("a", 20) })
        {
            var events = await restored.Client.InSpace(space).Topics.ReadAsync("t").ToListAsync();
            Assert.Equal(Enumerable.Range(0, count).Select(DataOf), events.Select(each => $"{each.Data}"));
        }
    }

    private static string DataOf(int number) => $"\"{number}{new string('x', 5000)}\"";

    private static async Task ProduceCompressedAsync(SpaceCluster cluster)
    {
        await cluster.ServeKafkaAsync();
        var config = new ProducerConfig
        {
            BootstrapServers = $"{cluster.Nodes[0].Node.Settings.Self.Kafka}",
            CompressionType = CompressionType.Zstd,
            EnableIdempotence = true,
            LingerMs = 500,
        };
        using var producer = new ProducerBuilder<Null, string>(config).Build();
        await Task.WhenAll(Enumerable.Range(0, Count).Select(n => producer.ProduceAsync("t", new() { Value = DataOf(n) })));
    }
}
