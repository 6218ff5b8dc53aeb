using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class TypedProjectionTests(SharedNode node) : DatabaseTest(node)
{
    private readonly Journal _journal = new();

    [Topic("tills")]
    internal interface ITillEvent;

    private string Space => Topic[..20];

    [Fact]
    public async Task Each_method_gets_its_own_class_with_subclasses_and_upcasts()
    {
        var app = await StartJournalAsync(skipsOthers: true);
        using var scope = SpaceScope.Enter(Space);
        await Cluster.Topics.PublishAsync("tills", [NewEvent.For("a", new PaidEuros(5)), NewEvent.Of("Unknown", "a", new PaidIn(9))]);
        await using var db = app.NewContext();
        Array.ForEach<ITillEvent>([new PaidOut(30), new Counted(1), new Tipped(7)], each => app.Outbox.Publish(db, "b", each));
        await db.SaveChangesAsync();
        await app.Outbox.FlushAsync();

        await app.Projections.WaitAsync<Journal>();
        Assert.Equal(["a +500", "b -30", "b +7"], await LinesAsync(app));
    }

    [Fact]
    public async Task An_undeclared_type_stops_a_typed_projection()
    {
        var app = await StartJournalAsync(skipsOthers: false);
        using var scope = SpaceScope.Enter(Space);
        await Cluster.Topics.PublishAsync("tills", NewEvent.Of("Unknown", "a", new PaidIn(9)));
        await Log.WaitForAsync("offset 1 of topic 'tills' cannot be applied");
        Assert.Empty(await LinesAsync(app));
    }

    [Fact]
    public async Task Queries_see_the_old_rows_during_a_rebuild_and_after_a_failed_one()
    {
        var app = await StartJournalAsync(skipsOthers: false);
        using var scope = SpaceScope.Enter(Space);
        await Cluster.Topics.PublishAsync("a", new PaidIn(1));
        await Cluster.Topics.PublishAsync("a", new PaidOut(2));
        await app.Projections.WaitAsync<Journal>();

        _journal.SignAsync = () => throw new TimeoutException();
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.Projections.RebuildAsync<Journal>());
        _journal.SignAsync = async () =>
        {
            Assert.Equal(["a +1", "a -2"], await LinesAsync(app));
            return "minus ";
        };
        await app.Projections.RebuildAsync<Journal>();
        await Cluster.Topics.PublishAsync("a", new PaidIn(3));

        await app.Projections.WaitAsync<Journal>();
        Assert.Equal(["a +1", "a minus 2", "a +3"], await LinesAsync(app));
    }

    [Fact]
    public async Task A_started_rebuild_returns_before_its_replay()
    {
        var app = await StartJournalAsync(skipsOthers: false);
        using var scope = SpaceScope.Enter(Space);
        await Cluster.Topics.PublishAsync("a", new PaidOut(2));
        await app.Projections.WaitAsync<Journal>();
        var sign = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        _journal.SignAsync = () => sign.Task;

        await app.Projections.StartRebuildAsync("journal");
        var meanwhile = await LinesAsync(app);
        sign.SetResult("minus ");

        await app.Projections.WaitAsync<Journal>();
        Assert.Empty(meanwhile);
        Assert.Equal(["a minus 2"], await LinesAsync(app));
    }

    [Fact]
    public async Task A_long_rebuild_in_one_transaction_warns_once()
    {
        var app = await StartJournalAsync(skipsOthers: false);
        using var scope = SpaceScope.Enter(Space);
        foreach (var batch in Enumerable.Range(0, 1100).Select(cents => NewEvent.For("a", new Counted(cents))).Chunk(100))
        {
            await Cluster.Topics.PublishAsync("tills", [.. batch]);
        }

        await app.Projections.RebuildAsync<Journal>(from: 1000);
        await app.Projections.RebuildAsync<Journal>();

        Assert.Single(Log.Lines, line => line.Contains("StartRebuildAsync"));
    }

    [Fact]
    public async Task A_wait_does_not_take_a_deleted_tenants_position_for_progress()
    {
        var app = await StartJournalAsync(skipsOthers: false);
        using (SpaceScope.Enter(Space))
        {
            await Cluster.Topics.PublishAsync("old", new PaidIn(1));
            await app.Projections.WaitAsync<Journal>();
        }

        await Cluster.Spaces.DeleteAsync(Space);
        await Cluster.Spaces.CreateAsync(Space);
        using var scope = SpaceScope.Enter(Space);
        await Cluster.Topics.PublishAsync("new", new PaidIn(2));

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.Projections.WaitAsync<Journal>());
        Assert.Contains("rebuild the projection", refusal.Message);
        await app.Projections.RebuildAsync<Journal>();
        Assert.Equal(["new +2"], await LinesAsync(app));
    }

    [Fact]
    public async Task A_typed_projection_of_undeclared_events_fails_the_start()
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartAsync(services => services.AddDbProjection<ShopDb, Undeclared>("undeclared")));
        Assert.Contains("[Topic", refusal.Message);
    }

    private static Task<List<string>> LinesAsync(Instance app) =>
        app.UseAsync(db => db.Invoices.OrderBy(row => row.Id).Select(row => row.OrderId).ToListAsync());

    private async Task<Instance> StartJournalAsync(bool skipsOthers)
    {
        await Cluster.Spaces.CreateAsync(Space);
        return await StartAsync(services => services.AddSingleton(_journal).AddOutbox<ShopDb>(Space)
            .AddDbProjection<ShopDb, Journal>("journal", options =>
            {
                options.Spaces = Space;
                options.SkipOtherTypes = skipsOthers;
            }));
    }

    internal sealed record PaidEuros(int Euros);

    internal record PaidIn(int Cents) : ITillEvent
    {
        [Upcast]
        public static PaidIn From(PaidEuros old) => new(100 * old.Euros);
    }

    internal sealed record Tipped(int Cents) : PaidIn(Cents);

    internal sealed record PaidOut(int Cents) : ITillEvent;

    internal sealed record Counted(int Cents) : ITillEvent;

    private sealed class Journal : IDbProjection<ShopDb, PaidIn>, IDbProjection<ShopDb, PaidOut>
    {
        public Func<Task<string>> SignAsync { get; set; } = () => Task.FromResult("-");

        public async Task ApplyAsync(ShopDb db, TopicEvent<PaidIn> paid, CancellationToken stop) =>
            db.Invoices.Add(new($"{paid.Key} +{paid.Data.Cents}"));

        public async Task ApplyAsync(ShopDb db, TopicEvent<PaidOut> paid, CancellationToken stop) =>
            db.Invoices.Add(new($"{paid.Key} {await SignAsync()}{paid.Data.Cents}"));

        public Task ResetAsync(ShopDb db, CancellationToken stop) => db.Invoices.ExecuteDeleteAsync(stop);
    }

    private sealed class Undeclared : IDbProjection<ShopDb, Order>
    {
        public Task ApplyAsync(ShopDb db, TopicEvent<Order> received, CancellationToken stop) => Task.CompletedTask;

        public Task ResetAsync(ShopDb db, CancellationToken stop) => Task.CompletedTask;
    }
}
