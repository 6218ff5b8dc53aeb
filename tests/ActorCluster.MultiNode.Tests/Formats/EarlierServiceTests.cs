using System.Collections.Concurrent;
using System.IO.Compression;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.EarlierApplicationTests;
using static ActorCluster.MultiNode.Tests.Formats.RecordedService;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The cluster, archive and database of a service on 0.9.0 to 0.11.0: see record-service in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierServiceTests : IAsyncLifetime
{
    private static readonly string[] Places = ["log", "snapshot"];

    private readonly string _recorded = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly ServedNode _node = new("n1", ServedNode.Member("n1") + "actorcluster.cluster-name = spec");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(_recorded, recursive: true);
    }

    [Theory]
    [InlineData(11, Origin.Folder)]
    [InlineData(11, Origin.Backup)]
    [InlineData(11, Origin.Archive)]
    [InlineData(12, Origin.Folder)]
    [InlineData(12, Origin.Backup)]
    [InlineData(12, Origin.Archive)]
    [InlineData(13, Origin.Folder)]
    [InlineData(13, Origin.Backup)]
    [InlineData(13, Origin.Archive)]
    public async Task The_workflows_the_check_and_the_parked_stream_go_on(int recording, Origin origin)
    {
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Formats", $"{recording}", "service.zip"), _recorded);
        await OpenAsync(origin);
        ConcurrentQueue<string> unloaded = [];
        using var host = BuildService(unloaded);
        var db = host.Services.GetRequiredService<ParcelDb>();
        Assert.InRange(await db.Parcels.CountAsync(parcel => parcel.Grams == 0), 10, 90);
        Assert.Equal(["log-1: ann", "snapshot-1: ann"], SignaturesIn(db));

        await ReleaseLockAsync(host.Services.GetRequiredService<IActorCluster>());
        await host.StartAsync();
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        foreach (var place in Places)
        {
            await workflows.RaiseEventAsync($"{place}-2", "signed", "bob");
            Assert.Equal("bob", await workflows.OutputOfAsync<string>($"{place}-2"));
            var canceled = await workflows.WaitForInstanceCompletionAsync($"{place}-3");
            Assert.Equal(OrchestrationRuntimeStatus.Terminated, canceled.RuntimeStatus);
        }

        await host.Services.GetRequiredService<DbProjections<ParcelDb>>().WaitAsync<Parcel>(AcceptedRows.None);

        Assert.Equal(["log-3", "snapshot-3"], unloaded.Distinct().Order());
        Assert.Equal(["log-1: ann", "log-2: bob", "log-9: illegible", "snapshot-1: ann", "snapshot-2: bob"], SignaturesIn(db));
        Assert.Equal(
            from grams in Enumerable.Range(1, 50) from place in Places select $"{place}-{grams}: {grams}",
            db.Parcels.OrderBy(parcel => parcel.Grams).ThenBy(parcel => parcel.Id).Select(parcel => $"{parcel.Id}: {parcel.Grams}"));
        await host.StopAsync();
    }

    private static IEnumerable<string> SignaturesIn(ParcelDb db) =>
        db.Parcels.AsNoTracking().ToList().SelectMany(parcel => parcel.Signatures.Select(each => $"{parcel.Id}: {each.Name}")).Order();

    /// <summary>The killed service still holds the table's lock.</summary>
    private static async Task ReleaseLockAsync(IActorCluster cluster)
    {
        foreach (var key in (await cluster.Keys.ReadAsync(KeyQuery.Prefix("actorcluster/projections/"))).Keys)
        {
            await cluster.Keys.DeleteAsync(key.Key);
        }
    }

    private IHost BuildService(ConcurrentQueue<string> unloaded)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("recorded");
        builder.Services.AddActorClusterClient(EarlierPlatformTests.OptionsOf(_node, "default"));
        AddTable(builder.Services, PathOf("service.db"));
        AddWorker(builder.Services, id => Task.Run(() => unloaded.Enqueue(id)));
        return builder.Build();
    }

    /// <summary>The archive has two clusters, so an empty node restores itself only if it can read which one is production.</summary>
    private async Task OpenAsync(Origin origin)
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
            var restore = await CommandLine.RunAsync("snapshot", "restore", "--resume", PathOf("service.backup"), "--data", _node.Folder);
            Assert.True(restore.ExitCode == 0, $"{restore}");
            archive = "";
        }

        string[][] answers = [.. File.ReadLines(PathOf("answers")).Select(line => line.Split(' ', 3))];
        var last = JsonNode.Parse(answers.Single(answer => answer[1] == "workflows/log-3")[2])!;
        var time = new RecordedTime((DateTimeOffset)last["createdAt"]! + TimeSpan.FromMinutes(5));
        await _node.StartAsync($"actorcluster.workflows.worker-timeout = 3s\n{archive}", time);
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        await EarlierPlatformTests.CompareAsync(_node, "default", answers);
    }

    private string PathOf(string name) => Path.Combine(_recorded, name);
}
