using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A projection in a shared database. Each build multiplies the totals by its own factor, so the rows show their author.</summary>
public sealed class ProjectionVersionTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public void Only_the_highest_running_version_rebuilds_the_rows_of_a_higher_one()
    {
        Assert.Equal(CodeVerdict.Continue, CodeRule.Decide(ofRows: 2, own: 2, running: [3], isOtherDevelopmentBuild: false));
        Assert.Equal(CodeVerdict.RebuildIfPossible, CodeRule.Decide(ofRows: 2, own: 2, running: null, isOtherDevelopmentBuild: true));
        Assert.Equal(CodeVerdict.Rebuild, CodeRule.Decide(ofRows: 1, own: 2, running: null, isOtherDevelopmentBuild: false));
        Assert.Equal(CodeVerdict.Rebuild, CodeRule.Decide(ofRows: 3, own: 2, running: [1, 2], isOtherDevelopmentBuild: false));
        Assert.Equal(CodeVerdict.LeaveToHigher, CodeRule.Decide(ofRows: 4, own: 2, running: [2, 3], isOtherDevelopmentBuild: true));
        Assert.Equal(CodeVerdict.AwaitVersions, CodeRule.Decide(ofRows: 3, own: 2, running: null, isOtherDevelopmentBuild: false));
    }

    [Fact]
    public async Task A_projection_rebuilds_itself_when_its_version_rises_or_falls()
    {
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        foreach (var (version, factor, total) in new[] { (1, 1, 1), (1, 10, 1), (2, 100, 100), (1, 1000, 1000) })
        {
            Assert.Equal(total, await TotalAsync(await StartBuildAsync(version, factor)));
            await StopAllAsync();
        }
    }

    [Fact]
    public async Task A_lower_version_leaves_the_rows_alone_until_the_last_higher_one_has_stopped()
    {
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        var first = await StartBuildAsync(version: 2, factor: 100);
        await TotalAsync(first);

        // The lower version is the next in line for the lock, unless it stands back.
        var lower = await StartBuildAsync(version: 1, factor: 1);
        await lower.WaitUntilReadyAsync();
        Assert.Equal(100, await TotalAsync(lower));
        var second = await StartBuildAsync(version: 2, factor: 100);
        await second.WaitUntilReadyAsync();
        await Eventually.HoldsAsync("the cluster has the second's version", () => second.Get<InstanceReporter>().OtherVersions.Count == 2);
        await first.Host.StopAsync();
        await Cluster.Topics.PublishAsync(Topic, Placed(2));
        Assert.Equal(300, await TotalAsync(lower));
        Assert.Equal(0, lower.Get<Scaled>().Applied);

        await second.Host.StopAsync();
        await Eventually.HoldsAsync("the lower version has rebuilt the rows", async () => await TotalAsync(lower) == 3);
    }

    [Fact]
    public async Task In_development_another_build_rebuilds_and_the_same_one_does_not()
    {
        await Cluster.Topics.PublishAsync(Topic, Placed(1));
        await TotalAsync(await StartBuildAsync(version: 0, factor: 1));
        await StopAllAsync();

        // A host in production records no build, so the next one is another.
        EnvironmentName = Environments.Development;
        Assert.Equal(10, await TotalAsync(await StartBuildAsync(version: 0, factor: 10)));
        await StopAllAsync();
        Assert.Equal(10, await TotalAsync(await StartBuildAsync(version: 0, factor: 100)));
    }

    [Fact]
    public async Task In_development_a_build_keeps_the_rows_of_removed_events_and_goes_on()
    {
        await Cluster.Topics.PublishAsync(Topic, [Placed(1), Placed(2)]);
        await TotalAsync(await StartBuildAsync(version: 0, factor: 1));
        await StopAllAsync();
        await Cluster.Topics.UpdateAsync(Topic, new() { MaxEvents = 1 });
        await Cluster.Topics.PublishAsync(Topic, Placed(3));

        EnvironmentName = Environments.Development;

        Assert.Equal(33, await TotalAsync(await StartBuildAsync(version: 0, factor: 10)));
        Assert.Contains("keeps the rows of an earlier build", Assert.Single(Log.Lines));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Another_version_does_not_empty_the_rows_of_a_deleted_topic(int version)
    {
        await Cluster.Topics.PublishAsync(Topic, Placed(5));
        await TotalAsync(await StartBuildAsync(version: 1, factor: 1));
        await StopAllAsync();
        await Cluster.Topics.DeleteAsync(Topic);

        var app = await StartBuildAsync(version, factor: 10);

        await Log.WaitForAsync("has removed offsets 1 to 1: rebuild it from offset 2");
        Assert.Equal(5, await app.UseAsync(db => db.Sales.SumAsync(sales => sales.Total)));
    }

    private static async Task<long> TotalAsync(Instance app)
    {
        await app.Projections.WaitAsync("sales");
        return await app.UseAsync(db => db.Sales.SumAsync(sales => sales.Total));
    }

    private Task<Instance> StartBuildAsync(int version, int factor) => StartAsync(services =>
        services.AddSingleton(new Scaled(factor)).AddDbProjection<ShopDb, Scaled>("sales", Topic, options => options.Version = version));

    private sealed class Scaled(int factor) : SalesProjection
    {
        public int Applied { get; private set; }

        public override async Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken)
        {
            await base.ApplyAsync(db, received, cancellationToken);
            db.Sales.Local.Single().Total += (factor - 1) * received.DataAs<Order>()!.Total;
            Applied++;
        }
    }
}
