using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Offline;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Events;

/// <summary>The node and the command line are processes with small heaps, and each is killed on the way.</summary>
[Collection(nameof(RunsAlone))]
public sealed class LargeImportTests(ITestOutputHelper output) : IDisposable
{
    private const int Events = 1_000_000;
    private const int Streams = 100_000;

    private static readonly string Padding = new('x', 300);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly string _member = ServedNode.Member("n1");

    private string Endpoint => field ??= NodeSettings.Read(HoconFile.Parse(_member), new("n1")).Self.Client.ToString();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Long]
    public async Task A_million_events_pass_through_small_heaps_and_kills()
    {
        var source = Path.Combine(_folder, "source.jsonl");
        var target = Path.Combine(_folder, "target.jsonl");
        await File.WriteAllLinesAsync(source, Enumerable.Range(0, Events).Select(LineOf));
        using var client = new ActorClusterClient(Endpoint, ServedNode.Patience);
        var watch = Stopwatch.StartNew();
        await using (var killed = await StartNodeAsync(client))
        {
            await using var import = new ChildProgram(Command("topic", "import", "t", source, "-e", Endpoint));
            await import.WhenPrintedAsync("events so far");
            await Task.WhenAll(import.KillAsync(), killed.KillAsync());
        }

        await using var node = await StartNodeAsync(client);
        Assert.InRange((await client.Topics.GetAsync("t"))!.Events, 1, Events - 1);
        await RunAsync("topic", "import", "t", source, "-e", Endpoint);
        output.WriteLine($"Imported after {watch.Elapsed}");

        await using (var export = new ChildProgram(Command("topic", "export", "t", target, "-e", Endpoint)))
        {
            await export.WhenPrintedAsync("events so far");
        }

        Assert.False(File.Exists(target));
        await RunAsync("topic", "export", "t", target, "-e", Endpoint);
        output.WriteLine($"Exported after {watch.Elapsed}");
        Assert.True(File.ReadLines(source).SequenceEqual(File.ReadLines(target), StringComparer.Ordinal));

        await client.Topics.PublishAsync("t", NewEvent.Of("new", "k0", 1));
        Assert.Equal(Events + 1, (await client.Topics.ReceiveAsync("t", "late").FirstAsync()).Offset);
        node.AssertRuns();
    }

    private static string LineOf(int number) =>
        $$"""{"offset":{{number + 1}},"at":"{{DateTime.UnixEpoch.AddMinutes(number):s}}+00:00","type":"t","key":"k{{number % Streams}}","""
        + $$"""
            "data":"{{Padding}}","messageId":"m{{number}}","version":{{(number / Streams) + 1}}}
            """;

    private static ProcessStartInfo Command(params string[] arguments)
    {
        var start = OwnProcess.Command(arguments);
        start.Environment["DOTNET_GCHeapHardLimit"] = $"{384 << 20:x}";
        return start;
    }

    private static async Task RunAsync(params string[] arguments)
    {
        var run = await Tool.RunAsync(Command(arguments), timeout: TimeSpan.FromMinutes(10));
        Assert.True(run.ExitCode == 0, run.ToString());
    }

    private async Task<ChildProgram> StartNodeAsync(ActorClusterClient client)
    {
        var file = Path.Combine(_folder, "n1.conf");
        await File.WriteAllTextAsync(file, $"{_member}actorcluster.requests.timeout = 60s");
        NewCluster.PermitIfEmpty(_folder);
        var node = new ChildProgram(Command("node", "--config", file, "--name", "n1", "--data", _folder));
        try
        {
            await client.Topics.ListAsync();
            return node;
        }
        catch (ActorClusterException)
        {
            await node.DisposeAsync();
            throw;
        }
    }
}
