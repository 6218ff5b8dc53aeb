using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Page;
using ActorCluster.Tests.Harness;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.AppTables;

/// <summary>An operator looks after the tables of an application that uses three nodes through one of them.</summary>
[Long]
public sealed class TableOperationTests(Chromium browser) : IClassFixture<Chromium>, IAsyncLifetime
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    /// <summary>Stands for a bug that a deployment fixes.</summary>
    private static volatile bool s_refusesMarkup;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-tables-");
    private LocalCluster _cluster = null!;
    private IHost? _app;

    private IActorCluster Client => _app!.Services.GetRequiredService<IActorCluster>();

    public async Task InitializeAsync()
    {
        s_refusesMarkup = true;
        _cluster = await LocalCluster.StartAsync(SteadyCluster.Settings + "actorcluster.spaces.sleep-after = 3s");
    }

    public async Task DisposeAsync()
    {
        await (_app?.StopAsync() ?? Task.CompletedTask);
        _app?.Dispose();
        await _cluster.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [FactNeeding("chromium")]
    public async Task A_parked_stream_shows_everywhere_until_its_retry_and_a_stopped_application_shows_as_silent()
    {
        await StartAsync<VisitDb>(spaces: null);
        await VisitAsync("ann", "bob");
        await VisitAsync(Markup);
        await WaitForAsync("one stream is parked", table => table is { Parked: 1, State: "following", Lag: 0 });

        Assert.Matches(@"Visit +visits +following +3 +0 +1 ", await RunAsync("status"));
        Assert.Contains("this visitor is unwelcome", await RunAsync("table", "show", "Visit"));
        Assert.Contains("table Visit: done", await RunAsync("explain", "event", "visits", "1"));
        Assert.Contains("table Visit: parked", await RunAsync("explain", "event", "visits", "3"));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var dashboard = $"http://{_cluster.Nodes[2].Http}";
        Assert.Matches("table_parked_streams.*table=\"Visit\".* 1", await http.GetStringAsync($"{dashboard}/metrics"));

        var page = await browser.OpenAsync(dashboard);
        await page.FollowAsync("Table Visit has 1 parked stream");
        await page.ShowsAsync(Markup);
        await page.ShowsAsync("this visitor is unwelcome");
        s_refusesMarkup = false;
        await page.PushAsync("Retry parked streams");
        await WaitForAsync("the stream has its row", table => table is { Parked: 0, Requests: [] });

        await DamageRowsAsync<VisitDb>();
        await page.PushAsync("Rebuild…");
        await page.ConfirmAsync();
        await WaitForRowsAsync<VisitDb>(3);
        var audit = await RunAsync("audit");
        Assert.All(["table.retry", "table.rebuild", "visits/Visit"], text => Assert.Contains(text, audit));

        await _app!.StopAsync();
        await RunAsync("publish", "visits", "{}");
        await WaitForAsync("the table is silent", table => table is { State: "silent", Lag: 1 });
        await page.ShowsAsync("Its application has stopped");
        await Eventually.HoldsAsync("the service's warning stands for its table", async () => await RunAsync("status") is var status
            && status.Contains("has no working instance") && !status.Contains("Visit is silent"));
        await RunAsync("table", "forget", "Visit");
        await page.ShowsAsync("No application has reported");
        await browser.ClosePagesAsync();
    }

    [Fact]
    public async Task An_idle_tenants_space_falls_asleep_and_a_requested_rebuild_wakes_its_table()
    {
        await RunAsync("space", "create", "acme");
        await StartAsync<TenantDb>("acme");
        using var scope = SpaceScope.Enter("acme");
        await VisitAsync("ann", "bob");
        await WaitForRowsAsync<TenantDb>(2);
        await Eventually.HoldsAsync("the space sleeps", async () => (await RunAsync("space", "list")).Contains("asleep"));

        await WaitForAsync("the table is idle", table => table is { State: "idle", Position: 2 }, "--space", "acme");
        await DamageRowsAsync<TenantDb>();
        await RunAsync("table", "rebuild", "Visit", "--space", "acme");
        await WaitForRowsAsync<TenantDb>(2);
        await WaitForAsync("the request is taken", table => table is { State: "idle", Requests: [] }, "--space", "acme");
    }

    [Fact]
    public async Task A_registered_name_rebuilds_a_projection_in_every_instance_and_a_stopped_instance_leaves_the_list()
    {
        Counting[] counters = [new(), new()];
        _app = await StartLocalAsync(counters[0], "first");
        using var second = await StartLocalAsync(counters[1], "second");
        await VisitAsync("ann");
        await WaitForCountAsync("both instances report a table and two topics", 6);
        Assert.Matches("instance\\s", await RunAsync("table", "list"));
        Assert.Equal(4, (await RunAsync("table", "show", "counts")).Split(" in instance ").Length - 1);

        await RunAsync("table", "rebuild", "counts");
        await Eventually.HoldsAsync("both have rebuilt once", () => counters.All(each => each.Resets == 1));

        await second.StopAsync();
        await WaitForCountAsync("only the first is listed", 3);
        Assert.DoesNotContain("silent", await RunAsync("status"));

        Task WaitForCountAsync(string what, int count) => Eventually.HoldsAsync(what, async () =>
            JsonSerializer.Deserialize<TableList>(await RunAsync("table", "list", "--output", "json"), JsonSerializerOptions.Web)!
                .Tables.Count(table => table.Instance is not null) == count);
    }

    private async Task<IHost> StartLocalAsync(Counting counter, string folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ActorClusterService:TablesFolder"] = Path.Combine(_folder.FullName, folder);
        builder.Services.AddActorClusterService("shop").AddActorClusterClient(_cluster.Nodes[0].Client);
        builder.Services.AddLocalTables<VisitDb>().AddSingleton(counter).AddDbProjection<VisitDb, Counting>("counts");
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private async Task StartAsync<TContext>(string? spaces)
        where TContext : DbContext
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services.AddActorClusterClient(_cluster.Nodes[0].Client);
        var connection = $"Data Source={Path.Combine(_folder.FullName, "app.db")};Pooling=false";
        builder.Services.AddDbContext<TContext>(db => db.UseSqlite(connection));
        builder.Services.AddAggregateTables<TContext>(spaces);
        _app = builder.Build();
        await UseAsync<TContext, bool>(db => db.Database.EnsureCreatedAsync());
        await _app.StartAsync();
    }

    private async Task VisitAsync(params string[] visitors)
    {
        foreach (var visitor in visitors)
        {
            await Client.AppendUncheckedAsync("visits", visitor, null, [new Arrived(visitor)]);
        }
    }

    private Task DamageRowsAsync<TContext>()
        where TContext : DbContext => UseAsync<TContext, int>(db => db.Database.ExecuteSqlRawAsync("UPDATE Visit SET Visitor = ''"));

    private Task WaitForRowsAsync<TContext>(int count)
        where TContext : DbContext => Eventually.HoldsAsync($"{count} rows are right", async () =>
            await UseAsync<TContext, int>(db => db.Set<Visit>().CountAsync(visit => visit.Visitor == visit.Id)) == count);

    private async Task<T> UseAsync<TContext, T>(Func<TContext, Task<T>> use)
        where TContext : DbContext
    {
        await using var scope = _app!.Services.CreateAsyncScope();
        return await use(scope.ServiceProvider.GetRequiredService<TContext>());
    }

    private Task WaitForAsync(string what, Func<TableReply, bool> holds, params string[] options) => Eventually.HoldsAsync(what, async () =>
    {
        var json = await RunAsync(["table", "list", "--output", "json", .. options]);
        return JsonSerializer.Deserialize<TableList>(json, JsonSerializerOptions.Web)!.Tables is [var only] && holds(only);
    });

    /// <summary>Asks a node that the application does not use.</summary>
    private async Task<string> RunAsync(params string[] arguments)
    {
        var result = await CommandLine.RunAsync([.. arguments, "--endpoints", _cluster.Nodes[2].Client]);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    [Topic("visits")]
    internal sealed record Arrived(string Visitor);

    internal sealed record Visit(string Id, string Visitor)
    {
        public static Visit Create(Arrived arrived) => s_refusesMarkup && arrived.Visitor == Markup
            ? throw new InvalidOperationException("this visitor is unwelcome")
            : new("", arrived.Visitor);
    }

    [Topic("departures")]
    internal sealed record Departed;

    private sealed class Counting : IDbProjection<VisitDb, Arrived>, IDbProjection<VisitDb, Departed>
    {
        public int Resets { get; private set; }

        public Task ApplyAsync(VisitDb db, TopicEvent<Arrived> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ApplyAsync(VisitDb db, TopicEvent<Departed> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task ResetAsync(VisitDb db, CancellationToken cancellationToken) => Resets++;
    }

    private sealed class VisitDb(DbContextOptions<VisitDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Visit>();
    }

    private sealed class TenantDb(DbContextOptions<TenantDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Visit>().PerSpace();
    }
}
