using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Hocon;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.EarlierApplicationTests;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>A node on a recording that has a killed node's folder, its backup, its archive, and a service's database.</summary>
/// <param name="name">Names the recording's file and its backup.</param>
internal sealed class RecordedProduction(string name) : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly ServedNode _node = new("n1", ServedNode.Member("n1") + "actorcluster.cluster-name = spec");

    public ActorClusterClientOptions ClientOptions => EarlierPlatformTests.OptionsOf(_node, "default");

    public string PathOf(string file) => Path.Combine(_folder, file);

    public Task UnpackAsync(int recording) =>
        ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Formats", $"{recording}", $"{name}.zip"), _folder);

    /// <summary>
    /// Starts the node, and compares its responses with the recorded ones. The archive has two clusters, so an empty node restores itself
    /// only if it can read which one is production.
    /// </summary>
    /// <param name="origin">Where the node's data comes from.</param>
    /// <param name="lastInstance">A workflow instance from the end of the recording.</param>
    /// <param name="after">The time between that instance's start and the node's.</param>
    public async Task OpenAsync(Origin origin, string lastInstance, TimeSpan after)
    {
        var archive = $"""
            actorcluster.archive.location = {HoconWriter.Quote(PathOf("archive"))}
            actorcluster.archive.key-file = {HoconWriter.Quote(PathOf("archive.key"))}
            actorcluster.archive.restore-when-empty = on
            actorcluster.archive.handover-timeout = 1s
            """;
        if (origin == Origin.Folder)
        {
            Directory.Move(PathOf("n1"), Path.Combine(_node.Folder, "n1"));
        }
        else if (origin == Origin.Backup)
        {
            var restore = await CommandLine.RunAsync("snapshot", "restore", "--resume", PathOf($"{name}.backup"), "--data", _node.Folder);
            Assert.True(restore.ExitCode == 0, $"{restore}");
            archive = "";
        }

        string[][] answers = [.. File.ReadLines(PathOf("answers")).Select(line => line.Split(' ', 3))];
        var last = JsonNode.Parse(answers.Single(answer => answer[1] == $"workflows/{lastInstance}")[2])!;
        var time = new RecordedTime((DateTimeOffset)last["createdAt"]! + after);
        await _node.StartAsync($"actorcluster.workflows.worker-timeout = 3s\n{archive}", time);
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await EarlierPlatformTests.CompareAsync(_node, "default", answers);
    }

    /// <summary>The killed service still holds the locks of its tables.</summary>
    public async Task ReleaseLocksAsync()
    {
        await using var cluster = new ActorClusterClient(ClientOptions);
        foreach (var key in (await cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"))).Keys)
        {
            await cluster.Keys.DeleteAsync(key.Key);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
