using System.Collections.Concurrent;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Nodes;

/// <summary>Nodes that end at once, because their settings name a saga that is none.</summary>
public sealed class ClusterProcessesSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-processes-").FullName;
    private readonly ConcurrentQueue<string> _lines = new();

    private string Data => Path.Combine(_folder, "data");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_node_that_refuses_its_settings_is_not_started_again()
    {
        await RunAsync(fresh: false);
        Assert.Single(_lines, line => line.Contains(" ended with exit code 2", StringComparison.Ordinal));
        Assert.DoesNotContain(_lines, line => line.Contains("starting it again", StringComparison.Ordinal));
    }

    [Fact, Long]
    public async Task A_sole_member_with_damaged_data_is_not_sent_to_other_members()
    {
        var layout = ClusterLayout.OnFreePorts(1, Data, null);
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(Data, "n1")).FullName, "journal.db"), new string('x', 8192));

        await using var cluster = ClusterProcesses.Start(layout, restart: true, fresh: false, (_, line) => _lines.Enqueue(line));
        await cluster.WhenAllEnded.WaitAsync(TimeSpan.FromSeconds(60));

        Assert.EndsWith("ended with exit code 4", _lines.Last());
        Assert.Contains(_lines, line => line.Contains("restore a backup", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_fresh_start_deletes_the_data_of_all_nodes_and_nothing_else()
    {
        foreach (var folder in (string[])["n1", "n2", "n3", "n3-put-aside-20260101T000000Z", "notes"])
        {
            Directory.CreateDirectory(Path.Combine(Data, folder));
            File.WriteAllText(Path.Combine(Data, folder, "old"), "");
        }

        foreach (var name in (string[])["n2", "n3"]) File.WriteAllText(Path.Combine(Data, name, "node.lock"), "");
        File.WriteAllText(Path.Combine(Data, "restore.backup.part"), "");

        await RunAsync(fresh: true);

        Assert.Empty(Directory.GetFiles(Data, "restore.*"));
        var left = Directory.GetFiles(Data, "old", SearchOption.AllDirectories).Select(file => Path.GetFileName(Path.GetDirectoryName(file)));
        Assert.Equal(["n3-put-aside-20260101T000000Z", "notes"], left.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_fresh_start_deletes_nothing_while_one_of_the_nodes_runs()
    {
        Directory.CreateDirectory(Path.Combine(Data, "n2"));
        Directory.CreateDirectory(Path.Combine(Data, "n1"));
        await using (new FileStream(Path.Combine(Data, "n2", "node.lock"), FileMode.Create, FileAccess.Write, FileShare.None))
        {
            var refused = await Assert.ThrowsAsync<StartRefusedException>(() => RunAsync(fresh: true));
            Assert.Contains("another process runs this node", Assert.Single(refused.Reasons));
        }

        Assert.True(Directory.Exists(Path.Combine(Data, "n1")));
    }

    private async Task RunAsync(bool fresh)
    {
        var (saga, settings) = (Path.Combine(_folder, "saga.json"), Path.Combine(_folder, "user.conf"));
        await File.WriteAllTextAsync(saga, "none");
        await File.WriteAllTextAsync(settings, $"actorcluster.sagas.definitions = [{ConfigFile.Quote(saga)}]");
        await using var cluster = ClusterProcesses.Start(
            ClusterLayout.OnFreePorts(1, Data, settings), restart: true, fresh, (name, line) => _lines.Enqueue($"{name} | {line}"));
        await cluster.WhenAllEnded.WaitAsync(TimeSpan.FromSeconds(60));
    }
}
