using System.Collections.Concurrent;
using ActorCluster.EntityFrameworkCore;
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

    private readonly RecordedProduction _recorded = new("service");

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _recorded.DisposeAsync().AsTask();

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
        await _recorded.UnpackAsync(recording);
        await _recorded.OpenAsync(origin, lastInstance: "log-3", after: TimeSpan.FromMinutes(5));
        ConcurrentQueue<string> unloaded = [];
        using var host = BuildService(unloaded);
        var db = host.Services.GetRequiredService<ParcelDb>();
        Assert.InRange(await db.Parcels.CountAsync(parcel => parcel.Grams == 0), 10, 90);
        Assert.Equal(["log-1: ann", "snapshot-1: ann"], SignaturesIn(db));

        await _recorded.ReleaseLocksAsync();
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

    private IHost BuildService(ConcurrentQueue<string> unloaded)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("recorded");
        builder.Services.AddActorClusterClient(_recorded.ClientOptions);
        AddTable(builder.Services, _recorded.PathOf("service.db"));
        AddWorker(builder.Services, id => Task.Run(() => unloaded.Enqueue(id)));
        return builder.Build();
    }
}
