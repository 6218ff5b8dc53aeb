using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ValueGeneration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>What an application adds to its outbox, and the transactions that save it.</summary>
public sealed class OutboxTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task Only_committed_messages_are_sent_and_a_commit_wakes_the_relay()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>(pollInterval: TimeSpan.FromDays(1)));
        await using (var abandoned = app.NewContext())
        {
            app.Outbox.Publish(abandoned, Topic, Placed(1));
        }

        await InTransactionAsync(Placed(2), commits: false);
        await InTransactionAsync(Placed(3), commits: true);
        await Eventually.HoldsAsync("the commit's event arrives", async () => (await PublishedAsync()).Count > 0);
        await app.SaveAsync(Topic, Placed(4));
        await Eventually.HoldsAsync("the save's event arrives", async () => (await PublishedAsync()).Count > 1);
        Assert.Equal([3, 4], await PublishedAsync());

        Task InTransactionAsync(NewEvent placed, bool commits) => app.UseAsync(db => db.Database.CreateExecutionStrategy().ExecuteAsync(
            async () =>
            {
                await using var transaction = await db.Database.BeginTransactionAsync();
                app.Outbox.Publish(db, Topic, placed);
                await db.SaveChangesAsync();
                await (commits ? transaction.CommitAsync() : transaction.RollbackAsync());
                return commits;
            }));
    }

    [Fact]
    public async Task A_save_that_fails_and_is_repeated_sends_its_event_once()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        db.Add(new Order("1", "ann", 1));
        await db.SaveChangesAsync();
        db.ChangeTracker.Clear();

        var taken = db.Add(new Order("1", "ann", 2));
        app.Outbox.Publish(db, Topic, Placed(2));
        await Assert.ThrowsAsync<DbUpdateException>(() => db.SaveChangesAsync());
        await app.Outbox.FlushAsync();
        Assert.Empty(await PublishedAsync());

        taken.State = EntityState.Detached;
        await db.SaveChangesAsync();
        await db.SaveChangesAsync();
        await app.Outbox.FlushAsync();
        Assert.Equal([2], await PublishedAsync());
    }

    [Fact]
    public async Task A_transaction_that_is_retried_sends_the_messages_of_one_attempt()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        List<string> sagas = [];
        await db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync();
            Array.ForEach([1, 1, 2], number => app.Outbox.Publish(db, Topic, Placed(number)));
            sagas.Add(app.Outbox.StartSaga(db, "fulfill"));
            await (sagas.Count < 3 ? throw new TimeoutException() : db.SaveChangesAsync());
            await transaction.CommitAsync();
        });
        await app.Outbox.FlushAsync();

        Assert.Equal([1, 1, 2], await PublishedAsync());
        Assert.Equal([sagas[^1]], sagas.Intersect(await Cluster.Sagas.ListAsync().Select(saga => saga.Id).ToListAsync()));
    }

    [Fact]
    public async Task The_relay_leaves_the_creation_of_the_database_to_the_application()
    {
        var app = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await app.UseAsync(db => db.Database.EnsureDeletedAsync());
        await app.Host.StartAsync();
        await Log.WaitForAsync("does not exist yet");
        Assert.False(await app.UseAsync(db => db.Database.CanConnectAsync()));

        await app.UseAsync(db => db.Database.EnsureCreatedAsync());
        await app.SaveAsync(Topic, Placed(1));
        await app.Outbox.FlushAsync();
        Assert.Equal([1], await PublishedAsync());
    }

    [Fact]
    public async Task The_events_of_one_save_keep_their_order_across_batches_and_leave_one_marker()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Enumerable.Range(1, 300).Select(number => Placed(number)));
        await app.Outbox.FlushAsync();

        Assert.Equal(Enumerable.Range(1, 300), await PublishedAsync());
        Assert.Equal(0, await app.UseAsync(db => db.CountAsync("ActorClusterOutbox")));
        var markers = (await Cluster.Topics.ListAsync()).Where(each => each.Topic.StartsWith("actorcluster.outbox.")).ToList();
        Assert.Contains(markers, each => each.LastOffset > 1);
        Assert.All(markers, each => Assert.InRange(each.Events, 0, 1));
    }

    [Fact]
    public async Task An_event_keeps_its_fields_its_trace_and_its_delivery_time()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        var request = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded, TraceStateString = "a=1" }.Start();
        var headers = new Dictionary<string, string> { ["tenant"] = "zoë" };
        app.Outbox.Publish(db, Topic, new("scan", "ann", new byte[] { 0, 255 }) { IsBinary = true, MessageId = "m", Headers = headers });
        request.Stop();
        app.Outbox.Publish(db, Topic, Placed(1), deliverAt: DateTimeOffset.UtcNow.AddDays(1));
        await db.SaveChangesAsync();
        await app.Outbox.FlushAsync();

        var stored = await Cluster.Topics.ReadAsync(Topic).SingleAsync();
        Assert.Equal(("scan", "ann", "m", "zoë"), (stored.Type, stored.Key, stored.MessageId, stored.Headers["tenant"]));
        Assert.Equal([0, 255], stored.RawData.Span.ToArray());
        Assert.Equal((request.TraceId, request.SpanId), (stored.TraceContext.TraceId, stored.TraceContext.SpanId));
        Assert.Equal("a=1", stored.TraceContext.TraceState);
        Assert.Equal(1, (await Cluster.Topics.GetAsync(Topic))!.Delayed);
    }

    [Fact]
    [Long]
    public async Task More_sagas_start_than_one_commit_takes()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        var ids = Enumerable.Range(0, 200).Select(number => app.Outbox.StartSaga(db, "fulfill", new { number })).ToList();
        await db.SaveChangesAsync();
        await app.Outbox.FlushAsync();

        Assert.Empty(ids.Except(await Cluster.Sagas.ListAsync().Select(saga => saga.Id).ToListAsync()));
        Assert.Equal("""{"number":199}""", $"{(await Cluster.Sagas.GetAsync(ids[^1]))!.Input}");
    }

    [Fact]
    [Long]
    public async Task Events_and_workflow_inputs_are_written_with_the_options_of_the_client()
    {
        var json = new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper };
        await using var own = await ActorClusterTestHost.StartAsync(services =>
            services.AddActorCluster(node => node.Json = json).AddWorkflowClient());
        var app = await StartAsync(services => services.AddOutbox<ShopDb>(), own.Cluster);
        await using var db = app.NewContext();
        app.Outbox.Publish(db, Topic, NewEvent.Of("placed", "ann", new { OrderId = 1 }));
        var id = app.Outbox.StartWorkflow(db, "ship", new { OrderId = 2 });
        await db.SaveChangesAsync();
        await app.Outbox.FlushAsync();

        Assert.Equal("""{"ORDER_ID":1}""", $"{(await own.Cluster.Topics.ReadAsync(Topic).SingleAsync()).Data}");
        var workflow = await own.Services.GetRequiredService<DurableTaskClient>().GetInstanceAsync(id, getInputsAndOutputs: true);
        Assert.Equal(("ship", """{"ORDER_ID":2}"""), (workflow!.Name, workflow.SerializedInput));
    }

    [Fact]
    public async Task A_context_without_the_tables_fails_the_start()
    {
        var app = await BuildAsync(services => services.AddDbContext<BareDb>(options => options.UseSqlite()).AddOutbox<BareDb>());
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => app.Host.StartAsync());
        Assert.Contains("AddActorClusterTables", failure.Message);
    }

    [Fact]
    public async Task A_model_that_takes_IDs_in_blocks_is_refused()
    {
        var app = await BuildAsync(services => services.AddOutbox<HiLoDb>());
        await using var db = new HiLoDb();
        var failure = Assert.Throws<InvalidOperationException>(() => app.Get<Outbox<HiLoDb>>().Publish(db, Topic, Placed(1)));
        Assert.Contains("UseHiLo", failure.Message);
        Assert.False(db.ChangeTracker.HasChanges());
    }

    private sealed class BareDb(DbContextOptions<BareDb> options) : DbContext(options);

    /// <summary>Generates IDs in the process, as HiLo does.</summary>
    private sealed class HiLoDb : DbContext
    {
        protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) => optionsBuilder.UseSqlite();

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().Model.GetEntityTypes()
            .Single(type => type.GetTableName() == "ActorClusterOutbox").GetProperty("Id").SetValueGeneratorFactory((_, _) => new Seven());

        private sealed class Seven : ValueGenerator<long>
        {
            public override bool GeneratesTemporaryValues => false;

            public override long Next(EntityEntry entry) => 7;
        }
    }
}
