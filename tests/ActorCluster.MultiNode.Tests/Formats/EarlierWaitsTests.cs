using System.Globalization;
using System.IO.Compression;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.RecordedWaits;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The waits, refusals and schedules of 0.11.0: see record-waits in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierWaitsTests : IAsyncLifetime
{
    private readonly ServedNode _node = new("n1", ServedNode.Member("n1") + "actorcluster.cluster-name = spec");

    /// <summary>Four days later, the first parts of the recorded timers have fired.</summary>
    public async Task InitializeAsync()
    {
        await ZipFile.ExtractToDirectoryAsync(Path.Combine(AppContext.BaseDirectory, "Formats", "13", "waits.zip"), _node.Folder);
        var recorded = DateTimeOffset.Parse(File.ReadAllText(Path.Combine(_node.Folder, "time")), CultureInfo.InvariantCulture);
        await _node.StartAsync("actorcluster.workflows.worker-timeout = 3s", new RecordedTime(recorded.AddDays(4)));
        await _node.Node.WhenServing.WaitAsync(ServedNode.Patience);
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task They_keep_their_meaning()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(EarlierPlatformTests.OptionsOf(_node, "default"));
        AddWorker(builder.Services.AddActorClusterService("shop"));
        using var host = builder.Build();
        await host.StartAsync();
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        var cluster = host.Services.GetRequiredService<IActorCluster>();

        await workflows.RaiseEventAsync("auction", "bid", 8);
        await workflows.RaiseEventAsync("auction", "closed", true);
        await workflows.RaiseEventAsync("reserve", "closed", true);
        await cluster.Streams.Of<Shelf>().UpdateAsync("tea", _ => [new Filled(10), new Filled(2)]);

        Assert.Equal(15, await workflows.OutputOfAsync<int>("auction"));
        Assert.Equal("exactly True, by its base False", await workflows.OutputOfAsync<string>("reserve"));
        Assert.Equal(12, await workflows.OutputOfAsync<int>("restock"));
        var workdays = new ScheduleDefinition(ScheduleTarget.Event("ticks")) { Cron = "0 0 9 ? * 2-6" };
        await cluster.Schedules.PutAsync("workdays", workdays);
        Assert.Contains((await cluster.Schedules.GetAsync("workdays"))!.Next, next => next.DayOfWeek == DayOfWeek.Saturday);
        await host.StopAsync();
    }
}
