using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.EarlierApplicationTests;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The workflows of a service with the defaults of 0.10, on 0.10.0: see record-defaults in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierDefaultsTests : IAsyncLifetime
{
    private static readonly string[] Places = ["log", "snapshot"];

    private readonly string _recorded = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly ServedNode _node = new("n1", ServedNode.Member("n1") + "actorcluster.cluster-name = spec");

    public Task InitializeAsync() =>
        ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Formats", "12", "defaults.zip"), _recorded);

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_recorded, recursive: true);
    }

    [Theory]
    [InlineData(Origin.Folder)]
    [InlineData(Origin.Backup)]
    public async Task A_decision_that_has_lost_a_race_and_the_compensations_go_on(Origin origin)
    {
        await OpenAsync(origin);
        ConcurrentQueue<string> refunded = [];
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(EarlierPlatformTests.OptionsOf(_node, "default"));
        RecordedDefaults.AddWorker(builder.Services, id => Task.Run(() => refunded.Enqueue(id)), beforeSale: _ => { });
        using var host = builder.Build();

        await host.StartAsync();

        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        foreach (var place in Places)
        {
            Assert.Equal(1, await workflows.OutputOfAsync<int>($"{place}-1"));
            Assert.Equal(["SeatHeld", "SeatViewed", "SeatSold"], await EventsOfAsync($"{place}-1"));
            var canceled = await workflows.WaitForInstanceCompletionAsync($"{place}-2");
            Assert.Equal(OrchestrationRuntimeStatus.Terminated, canceled.RuntimeStatus);
            Assert.Equal(["SeatHeld", "SeatReleased"], await EventsOfAsync($"{place}-2"));
            var failed = await workflows.WaitForInstanceCompletionAsync($"{place}-3", getInputsAndOutputs: true);
            Assert.Equal("the customer has left", failed.FailureDetails?.ErrorMessage);
            Assert.Equal(["SeatHeld", "SeatReleased"], await EventsOfAsync($"{place}-3"));
        }

        Assert.Equal(["log-2", "log-3", "snapshot-2", "snapshot-3"], refunded.Distinct().Order());
        await host.StopAsync();

        ValueTask<List<string>> EventsOfAsync(string seat) =>
            host.Services.GetRequiredService<IActorCluster>().Streams.ReadAsync("seats", seat).Select(each => each.Type).ToListAsync();
    }

    private async Task OpenAsync(Origin origin)
    {
        if (origin == Origin.Folder)
        {
            Directory.Move(Path.Combine(_recorded, "n1"), Path.Combine(_node.Folder, "n1"));
        }
        else
        {
            var backup = Path.Combine(_recorded, "defaults.backup");
            var restore = await CommandLine.RunAsync("snapshot", "restore", "--resume", backup, "--data", _node.Folder);
            Assert.True(restore.ExitCode == 0, $"{restore}");
        }

        string[][] answers = [.. File.ReadLines(Path.Combine(_recorded, "answers")).Select(line => line.Split(' ', 3))];
        var last = JsonNode.Parse(answers.Single(answer => answer[1] == "workflows/log-3")[2])!;
        var time = new RecordedTime((DateTimeOffset)last["createdAt"]! + TimeSpan.FromMinutes(5));
        await _node.StartAsync("actorcluster.workflows.worker-timeout = 3s", time);
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await EarlierPlatformTests.CompareAsync(_node, "default", answers);
    }
}
