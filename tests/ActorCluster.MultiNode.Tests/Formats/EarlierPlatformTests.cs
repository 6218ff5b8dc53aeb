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

/// <summary>The data folder and the backup that 0.6.0 has written: see record-platform in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierPlatformTests
{
    private static readonly string[] Places = ["snapshot", "log"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_data_of_all_spaces_is_there_and_its_work_goes_on(bool fromBackup) => await RunAsync(fromBackup, "");

    [Fact, Long]
    public Task The_same_holds_on_Akka_Persistence_Sql() => RunAsync(fromBackup: false, Faults.FaultCluster.SqlJournal);

    private static async Task RunAsync(bool fromBackup, string settings)
    {
        var kafka = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        await using var node = new ServedNode("n1", $$"""
            {{ServedNode.Member("n1")}}
            {{settings}}
            actorcluster { cluster-name = spec, members.n1.kafka = "{{kafka}}", workflows.worker-timeout = 3s }
            """);
        var answers = await UnpackAsync(node.Folder, fromBackup);
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await using var listener = await KafkaListener.StartAsync(node.Node);
        await Task.WhenAll(GoOnAsync(node, "default", answers), GoOnAsync(node, "tenant", answers), ReadOnAsync(kafka));
    }

    /// <returns>The recorded responses.</returns>
    private static async Task<string[]> UnpackAsync(string data, bool fromBackup)
    {
        var recorded = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", "platform.zip"), recorded);
        if (fromBackup)
        {
            var restore = await CommandLine.RunAsync("snapshot", "restore", Path.Combine(recorded, "platform.backup"), "--data", data);
            Assert.True(restore.ExitCode == 0, $"{restore}");
        }
        else
        {
            Directory.Move(Path.Combine(recorded, "n1"), Path.Combine(data, "n1"));
        }

        var answers = File.ReadAllLines(Path.Combine(recorded, "answers"));
        Directory.Delete(recorded, recursive: true);
        return answers;
    }

    private static async Task GoOnAsync(ServedNode node, string space, string[] answers)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services
            .AddActorClusterClient(new ActorClusterClientOptions { Endpoints = node.Client, Space = space, RetryFor = ServedNode.Patience })
            .AddWorkflows(tasks => RecordedWorkflows.AddTo(tasks, isRecording: false));
        using var host = builder.Build();
        var cluster = host.Services.GetRequiredService<IActorCluster>();
        foreach (var place in Places)
        {
            Assert.Equal(space, $"{(await cluster.Keys.GetAsync(place))?.Value}".Trim('"'));
        }

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{node.Http}/v1/") };
        http.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        http.DefaultRequestHeaders.Add("actorcluster-space", space);
        foreach (var answer in answers.Select(line => line.Split(' ', 3)).Where(answer => answer[0] == space))
        {
            AssertKept($"{space} {answer[1]}", JsonNode.Parse(answer[2]), JsonNode.Parse(await http.GetStringAsync(answer[1])));
        }

        await host.StartAsync();
        var client = host.Services.GetRequiredService<DurableTaskClient>();
        foreach (var place in Places)
        {
            await FinishWorkflowsAsync(client, http, place);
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
