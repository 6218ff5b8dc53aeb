using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.MultiNode.Tests.Kafka;
using ActorCluster.MultiNode.Tests.Workflows;
using ActorCluster.Server.Nodes;
using ActorCluster.Workflows;
using Confluent.Kafka;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The data folders and backups that 0.6.0 to 0.12.0 have written: see record-platform in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierPlatformTests : IDisposable
{
    /// <summary>The first recording with blocked workflows, transactions, compressed batches and further tenants.</summary>
    private const int Release07 = 9;

    private static readonly string[] Places = ["snapshot", "log"];

    private readonly string _recorded = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;

    public enum Source
    {
        Folder,
        Backup,
        ScheduledBackup,
    }

    [Theory]
    [InlineData(8, Source.Folder)]
    [InlineData(8, Source.Backup)]
    [InlineData(9, Source.Folder)]
    [InlineData(9, Source.Backup)]
    [InlineData(9, Source.ScheduledBackup)]
    [InlineData(10, Source.Folder)]
    [InlineData(10, Source.Backup)]
    [InlineData(10, Source.ScheduledBackup)]
    [InlineData(11, Source.Folder)]
    [InlineData(11, Source.Backup)]
    [InlineData(11, Source.ScheduledBackup)]
    [InlineData(12, Source.Folder)]
    [InlineData(12, Source.Backup)]
    [InlineData(12, Source.ScheduledBackup)]
    [InlineData(13, Source.Folder)]
    [InlineData(13, Source.Backup)]
    [InlineData(13, Source.ScheduledBackup)]
    [InlineData(14, Source.Folder)]
    [InlineData(14, Source.Backup)]
    [InlineData(14, Source.ScheduledBackup)]
    public Task The_data_of_all_spaces_is_there_and_its_work_goes_on(int recording, Source source) => RunAsync(recording, source, "");

    [Theory, Long]
    [InlineData(8)]
    [InlineData(9)]
    [InlineData(10)]
    [InlineData(11)]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(14)]
    public Task The_same_holds_on_Akka_Persistence_Sql(int recording) => RunAsync(recording, Source.Folder, Faults.FaultCluster.SqlJournal);

    public void Dispose() => Directory.Delete(_recorded, recursive: true);

    private async Task RunAsync(int recording, Source source, string settings)
    {
        var kafka = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        await using var node = new ServedNode("n1", $$"""
            {{ServedNode.Member("n1")}}
            {{settings}}
            actorcluster { cluster-name = spec, members.n1.kafka = "{{kafka}}", workflows.worker-timeout = 3s }
            """);
        await UnpackAsync(recording, source, node.Folder);
        var answers = File.ReadLines(Path.Combine(_recorded, "answers")).Select(line => line.Split(' ', 3)).ToLookup(answer => answer[0]);
        var workflow = JsonNode.Parse(answers["tenant"].Single(answer => answer[1] == "workflows/log-done")[2])!;
        await node.StartAsync(time: new RecordedTime((DateTimeOffset)workflow["createdAt"]! + TimeSpan.FromMinutes(2)));
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await using var listener = await KafkaListener.StartAsync(node.Node);

        await Task.WhenAll(answers.Select(space => CompareAsync(node, space.Key, space)));
        await Task.WhenAll(GoOnAsync(node, "default", recording), GoOnAsync(node, "tenant", recording), ReadOnAsync(kafka));
        if (recording >= Release07)
        {
            await Task.WhenAll(Places.Select(place => new RecordedProducers(node.Node, kafka, place).GoOnAsync()));
        }
    }

    private async Task UnpackAsync(int recording, Source source, string data)
    {
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", $"{recording}", "platform.zip"), _recorded);
        if (source == Source.Folder)
        {
            Directory.Move(Path.Combine(_recorded, "n1"), Path.Combine(data, "n1"));
            return;
        }

        var backup = source == Source.Backup
            ? Path.Combine(_recorded, "platform.backup")
            : Directory.GetFiles(Path.Combine(_recorded, "scheduled", "n1"), "*.manifest").Order().Last();
        var restore = await CommandLine.RunAsync("snapshot", "restore", "--resume", backup, "--data", data);
        Assert.True(restore.ExitCode == 0, $"{restore}");
    }

    internal static async Task CompareAsync(ServedNode node, string space, IEnumerable<string[]> answers)
    {
        // This client waits until the space serves.
        await using var client = new ActorClusterClient(OptionsOf(node, space));
        await client.Keys.GetAsync("any");

        using var http = HttpOf(node, space);
        foreach (var answer in answers)
        {
            var recorded = JsonNode.Parse(answer[2])!.AsObject();
            if (answer[1].EndsWith("-hang", StringComparison.Ordinal))
            {
                // The wait names the recording's worker until that expires.
                recorded.Remove("waits");
            }

            AssertKept($"{space} {answer[1]}", recorded, JsonNode.Parse(await http.GetStringAsync(answer[1])));
        }
    }

    internal static ActorClusterClientOptions OptionsOf(ServedNode node, string space) =>
        new() { Endpoints = node.Client, Space = space, RetryFor = ServedNode.Patience };

    internal static HttpClient HttpOf(ServedNode node, string space) => new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new($"http://{node.Http}/v1/"),
        DefaultRequestHeaders = { { "Accept", "application/json" }, { "actorcluster-space", space } },
    };

    private static async Task GoOnAsync(ServedNode node, string space, int recording)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services
            .AddActorClusterClient(OptionsOf(node, space))
            .AddWorkflows(tasks => RecordedWorkflows.AddTo(tasks, isRecording: false, isChanged: _ => false));
        using var host = builder.Build();
        var cluster = host.Services.GetRequiredService<IActorCluster>();
        foreach (var place in Places)
        {
            Assert.Equal(space, $"{(await cluster.Keys.GetAsync(place))?.Value}".Trim('"'));
        }

        using var http = HttpOf(node, space);
        await host.StartAsync();
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        foreach (var place in Places)
        {
            await FinishWorkflowsAsync(client, http, place);
            if (recording >= Release07)
            {
                Assert.Equal("ab", await client.OutputOfAsync<string>($"{place}-blocked"));
                await CompactOnAsync(cluster, $"compacted-{place}");
            }
        }

        Assert.Equal("a3", await client.RunAsync<string>("flow", "count"));
        await host.StopAsync();
    }

    private static async Task FinishWorkflowsAsync(DurableTaskClient client, HttpClient http, string place)
    {
        await client.ResumeInstanceAsync($"{place}-event");
        foreach (var step in new[] { "event", "timer", "parent-child" })
        {
            await client.RaiseEventAsync($"{place}-{step}", "go", "b");
        }

        (await http.PostAsync($"workflows/{place}-break/rewind", null)).EnsureSuccessStatusCode();
        (await http.PostAsync($"workflows/{place}-stuck/retry", null)).EnsureSuccessStatusCode();
        foreach (var step in new[] { "done", "event", "timer", "hang", "break", "absent" })
        {
            Assert.Equal("ab", await client.OutputOfAsync<string>($"{place}-{step}"));
        }

        Assert.Equal("aab", await client.OutputOfAsync<string>($"{place}-parent"));
        Assert.Equal("aretry", await client.OutputOfAsync<string>($"{place}-stuck"));
    }

    /// <summary>The topic has "cake" at offset 2, "tea" at 4 and a tombstone at 5.</summary>
    private static async Task CompactOnAsync(IActorCluster cluster, string topic)
    {
        await cluster.Topics.PublishAsync(topic, NewEvent.Of("", "tea", 6));
        await Eventually.HoldsAsync(
            "the new event replaces the recorded one",
            async () => await cluster.Topics.ReadAsync(topic).Select(each => each.Offset).ToListAsync() is [2, 5, 6]);
    }

    /// <summary>The group has read the first record of each partition.</summary>
    private static async Task ReadOnAsync(string kafka)
    {
        Dictionary<string, string> config = new() { ["bootstrap.servers"] = kafka, ["group.id"] = "g", ["fetch.wait.max.ms"] = "50" };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        consumer.Assign(from place in Places from number in Enumerable.Range(0, 3) select new TopicPartition($"kafka-{place}", number));
        var records = await consumer.TakeAsync(6);
        Assert.Equal(
            from place in Places.Order()
            from record in new[] { "1 1 k 1.1 v", "2 1 k 2.1 v", "2 2 k 2.2 v" }
            select $"kafka-{place} {record}",
            records.Select(each => $"{each.Topic} {each.Partition.Value} {each.Offset.Value} {each.Message.Key} {each.Message.Value} "
                + Encoding.UTF8.GetString(each.Message.Headers.GetLastBytes("h"))).Order());
    }

    /// <summary>A response may have gained fields. The proof of a read names the log's present position.</summary>
    internal static void AssertKept(string path, JsonNode? recorded, JsonNode? current)
    {
        if (recorded is JsonObject fields && current is JsonObject currentFields)
        {
            foreach (var (name, value) in fields.Where(field => field.Key != "proof"))
            {
                AssertKept($"{path}.{name}", value, currentFields[name]);
            }
        }
        else if (recorded is JsonArray items && current is JsonArray currentItems && items.Count == currentItems.Count)
        {
            for (var index = 0; index < items.Count; index++)
            {
                AssertKept($"{path}[{index}]", items[index], currentItems[index]);
            }
        }
        else
        {
            Assert.True(JsonNode.DeepEquals(recorded, current), $"{path} was {recorded?.ToJsonString()}, and is {current?.ToJsonString()}");
        }
    }
}
