using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>When the fill of a local file begins and ends, and what it leaves alone.</summary>
public sealed class LocalFillTests(SharedNode node) : LocalFileTest(node)
{
    [Fact]
    public async Task A_long_backlog_does_not_enter_the_aggregate_cache()
    {
        using var scope = (await JoinAsync(1500)).Enter();
        var app = await Club.StartLocalAsync<Old>();

        await app.WaitAsync();

        var calls = ((ActorClusterClient)app.Instance.Get<IActorCluster>()).Calls.Bound();
        Assert.Null(new AggregateLoader<Old>(calls, Members.Topic, "0").FindCached());
        Assert.NotNull(new AggregateLoader<Old>(calls, Members.Topic, "1499").FindCached());
    }

    [Fact]
    public async Task Another_code_version_of_an_aggregate_gets_a_new_file()
    {
        using var scope = (await JoinAsync(1)).Enter();

        Assert.NotEqual(await FileOfAsync(1), await FileOfAsync(2));

        async Task<string> FileOfAsync(int version)
        {
            await StopAllAsync();
            await using var db = (await StartWithAsync(model => model.AggregateTable<Old>().HasCodeVersion(version))).NewContext<ModelDb>();
            return db.Database.GetDbConnection().DataSource;
        }
    }

    [Fact]
    public async Task A_context_that_nothing_fills_fails_the_start()
    {
        await JoinAsync(0);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartWithAsync(model => model.Entity<Tally>()));

        Assert.Contains("nothing fills the local tables", refusal.Message);
    }

    [Fact]
    public async Task A_fill_ends_although_the_last_events_are_erased()
    {
        using var scope = (await JoinAsync(2)).Enter();
        await Club.EraseAsync("1");

        var app = await Club.StartLocalAsync<Old>();

        await app.Instance.WaitUntilReadyAsync();
        Assert.Equal(["0 1"], await app.TalliesAsync());
    }

    [Fact]
    public async Task A_projection_catches_up_before_an_erasure_empties_it()
    {
        using var scope = (await JoinAsync(2)).Enter();
        await FillAsync<Old>();
        await Club.AppendAsync("1", [.. Enumerable.Repeat(new Paid(1), 300)]);
        await Club.EraseAsync("0");
        var projection = new Obstructed();

        var app = await Club.StartLocalAsync<Old>(projection.AddTo);

        Assert.Equal(["1 301"], await app.TalliesAsync());
        Assert.Equal(2, projection.Applied.Count(offset => offset == 302));
    }

    private Task<Instance> StartWithAsync(Action<ModelBuilder> build) =>
        StartLocalAsync<ModelDb>(Club.Space, services => services.ConfigureDbContext<ModelDb>(options => ModelDb.Use(options, build)));
}
