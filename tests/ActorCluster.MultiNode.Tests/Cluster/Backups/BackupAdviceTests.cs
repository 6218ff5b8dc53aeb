using ActorCluster.Backups;
using ActorCluster.Core.Events;
using ActorCluster.Hocon;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class BackupAdviceTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    private string Backup => Path.Combine(_folder, "backup");

    [Fact]
    public async Task Saving_warns_of_rows_whose_events_are_removed()
    {
        await using var node = await ServedNode.AloneAsync(
            """actorcluster.read-models.m { topic = t, table = m, key = id, columns.id { path = "$", type = TEXT } }""");
        await node.PostAsync("/v1/topics/t/events", """{"data": 1}""");
        await node.GetAsync("/v1/query?sql=select+id+from+m");
        Assert.Empty((await node.RunAsync("snapshot", "save", Backup)).Error);

        await node.Node.Topics.ChangeAsync(new DeleteTopic("t"));
        var saved = await node.RunAsync("snapshot", "save", Backup);

        Assert.Equal(0, saved.ExitCode);
        Assert.Contains("read model m (the events through offset 1 are removed", saved.Error);
    }

    [FactNeeding("unix")]
    public async Task Saving_does_not_replace_a_pipe_with_a_file()
    {
        await Tool.RunAsync(ForeignProgram.Command("mkfifo", Backup));

        var saved = await CommandLine.RunAsync("snapshot", "save", Backup, "-e", $"127.0.0.1:{FreePorts.Take(1)[0]}");
        Assert.Contains("needs an ordinary file", saved.Error);

        await using var writer = File.Open(Backup, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        Assert.Contains("is a pipe", Assert.Throws<FormatException>(() => new BackupFile(Backup)).Message);
    }

    [Fact]
    public void A_compressed_backup_is_called_so()
    {
        File.WriteAllBytes(Backup, [0x1f, 0x8b, 8, 0]);
        Assert.Contains("is compressed", Assert.Throws<FormatException>(() => new BackupFile(Backup)).Message);
    }

    [Fact]
    public async Task A_node_that_cannot_use_the_restored_backup_names_it()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, BackupFile.RestoreName), "ACSTATE");
        var config = HoconFile.Parse($"{ServedNode.Member("n1")}actorcluster.data-directory = {ConfigFile.Quote(_folder)}");

        var node = ClusterNode.Start(config, new("n1"));
        await node.WhenTerminated.WaitAsync(ServedNode.Patience);

        Assert.Contains("restore.backup is cut short", node.Failed!.What);
        Assert.Equal(NodeFailureKind.NotAdmitted, node.Failed.Kind);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
