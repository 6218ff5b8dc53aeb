using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A table with <c>DeleteRowWhen</c>.</summary>
public sealed class DeletedRowTests(SharedNode node) : DatabaseTest(node)
{
    private string Space => Topic[..20];

    [Fact]
    public async Task A_closed_aggregate_has_no_row_until_it_opens_again_and_no_check_brings_it_back()
    {
        var app = await StartAsync(ticket => ticket.State == "closed");
        using var scope = SpaceScope.Enter(Space);
        var tables = app.Get<DbProjections<ModelDb>>();

        // The first row is the one by which the table notices that it was emptied.
        await tables.WaitAsync(await MoveAsync("a", "open"));
        await tables.WaitAsync(await MoveAsync("b", "open"));
        await tables.WaitAsync(await MoveAsync("a", "closed"));
        Assert.Equal(["b"], await KeysAsync(app));
        await tables.RebuildAsync<Ticket>();
        await tables.WaitAsync(await MoveAsync("c", "closed"));
        Assert.Equal(["b"], await WaitForKeysAsync(app));

        await MoveAsync("b", "closed");
        Assert.Empty(await WaitForKeysAsync(app));
        await MoveAsync("a", "open");
        Assert.Equal(["a"], await WaitForKeysAsync(app));
        Assert.Empty(Log.Lines);

        await using var db = app.NewContext<ModelDb>();
        await db.Database.ExecuteSqlRawAsync("""DELETE FROM "Ticket" """);
        Assert.Equal(["a"], await WaitForKeysAsync(app));
    }

    [Fact]
    public async Task A_condition_that_throws_parks_only_its_stream()
    {
        var app = await StartAsync(ticket => ticket.State[3] == 's');
        using var scope = SpaceScope.Enter(Space);
        await MoveAsync("a", "?");
        await MoveAsync("b", "open");

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => WaitForKeysAsync(app));
        Assert.Contains("DeleteRowWhen throws IndexOutOfRangeException", refusal.Message);
        Assert.Equal(["b"], await KeysAsync(app));
    }

    [Fact]
    public async Task A_row_comes_back_if_a_restore_has_lost_the_closing_event_before_the_position_reached_it()
    {
        var app = await StartAsync(ticket => ticket.State == "closed");
        using var scope = SpaceScope.Enter(Space);
        await MoveAsync("a", "open");
        await WaitForKeysAsync(app);
        await app.Host.StopAsync();

        // The database after a load of the stream has found the closing event at offset 2.
        await using var db = app.NewContext<ModelDb>();
        await db.Database.ExecuteSqlRawAsync("""DELETE FROM "Ticket" """);
        await db.Set<ProjectionRow>().Where(row => row.Name.EndsWith("#witness"))
            .ExecuteUpdateAsync(set => set.SetProperty(row => row.Position, 2).SetProperty(row => row.PublishedAtUnixMs, (long?)null));

        var next = await StartAsync(ticket => ticket.State == "closed");
        await Eventually.HoldsAsync("the row is back", async () => await KeysAsync(next) is ["a"]);
    }

    [Fact]
    public async Task A_ShouldDelete_that_nothing_would_call_fails_the_start()
    {
        var starting = StartWithAsync(model => model.AggregateTable<Ported>());
        Assert.Contains("DeleteRowWhen", (await Assert.ThrowsAsync<InvalidOperationException>(() => starting)).Message);
    }

    private static async Task<List<string>> KeysAsync(Instance app)
    {
        await using var db = app.NewContext<ModelDb>();
        return await db.Set<Ticket>().Select(ticket => ticket.Id).OrderBy(id => id).ToListAsync();
    }

    private static async Task<List<string>> WaitForKeysAsync(Instance app)
    {
        await app.Get<DbProjections<ModelDb>>().WaitAsync<Ticket>();
        return await KeysAsync(app);
    }

    private Task<Instance> StartAsync(Func<Ticket, bool> condition) =>
        StartWithAsync(model => model.AggregateTable<Ticket>().DeleteRowWhen(condition));

    private async Task<Instance> StartWithAsync(Action<ModelBuilder> build)
    {
        await Cluster.Spaces.CreateAsync(Space);
        return await StartAsync<ModelDb>(services =>
            services.AddAggregateTables<ModelDb>(Space).ConfigureDbContext<ModelDb>(options => ModelDb.Use(options, build)));
    }

    private Task<LoadedStream<Ticket?>> MoveAsync(string key, string state) =>
        Cluster.Streams.Of<Ticket>().UpdateAsync(key, _ => [new TicketMoved(state)]);

    [Topic("tickets")]
    internal sealed record TicketMoved(string State);

    internal sealed record Ticket(string Id, string State)
    {
        public static Ticket Create(TicketMoved moved) => new("", moved.State);

        public Ticket Apply(TicketMoved moved) => this with { State = moved.State };
    }

    internal sealed record Ported(string Id)
    {
        public static Ported Create(TicketMoved moved) => new("");

        public bool ShouldDelete(TicketMoved moved) => moved.State == Id;
    }
}
