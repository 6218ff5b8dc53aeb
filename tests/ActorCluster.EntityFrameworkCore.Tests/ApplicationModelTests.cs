using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Applications whose conventions, query filters and interceptors apply to every entity type.</summary>
public sealed class ApplicationModelTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_default_length_for_strings_cuts_no_message_and_stops_no_parking()
    {
        var app = await StartAsync<ShortStringsDb>(services => services.AddOutbox<ShortStringsDb>());
        var outbox = app.Get<Outbox<ShortStringsDb>>();
        var text = $"zoë-{new string('x', 60)}";
        await using var db = app.NewContext<ShortStringsDb>();
        outbox.Publish(db, "no/such topic", Placed(1));
        outbox.Publish(db, Topic, new(text, text, "{"));
        var headers = new Dictionary<string, string> { ["a"] = text };
        outbox.Publish(db, Topic, new(text, $"{text}2", "2") { MessageId = text, Headers = headers });
        var saga = outbox.StartSaga(db, "fulfill", new { total = 3 }, id: $"{Topic}-saga");
        await db.SaveChangesAsync();
        await outbox.FlushAsync();

        var stored = await Cluster.Topics.ReadAsync(Topic).SingleAsync();
        Assert.Equal([text, $"{text}2", text, text], new[] { stored.Type, stored.Key, stored.MessageId!, stored.Headers["a"] });
        Assert.Equal(2, stored.DataAs<int>());
        Assert.Equal("""{"total":3}""", $"{(await Cluster.Sagas.GetAsync(saga))!.Input}");
        var parked = await outbox.ListParkedAsync();
        Assert.Equal([("no/such topic", "ann"), (Topic, text)], parked.Select(each => (each.Target, each.Key)));
        Assert.All(parked, each => Assert.InRange(each.Error.Length, 1, 30));
    }

    [Fact]
    public async Task A_tenant_filter_hides_no_row_and_background_work_needs_no_tenant()
    {
        var app = await StartAsync<TenantDb>(services => services.AddOutbox<TenantDb>().AddInbox<TenantDb>()
            .AddDbProjection<TenantDb, AsTenant>("sales", Topic));
        var (outbox, inbox) = (app.Get<Outbox<TenantDb>>(), app.Get<Inbox<TenantDb>>());
        var received = new TopicEvent<int>(0) { Topic = Topic };
        foreach (var tenant in new[] { "acme", "zeta" })
        {
            await using var db = app.NewContext<TenantDb>();
            db.Tenant = tenant;
            await inbox.HandleOnceAsync(db, "billing", received, () => Task.Run(() => outbox.Publish(db, Topic, Placed(1))));
        }

        await outbox.FlushAsync();
        Assert.Equal([1], await PublishedAsync());
        await app.Get<DbProjections<TenantDb>>().WaitAsync("sales");
        Assert.Empty(Log.Lines);
    }

    [Fact]
    public async Task An_interceptor_that_rewrites_strings_changes_no_message_and_sees_no_other_row()
    {
        var shouting = new UpperCaseStrings();
        var app = await StartAsync(services => services.ConfigureDbContext<ShopDb>(options => options.AddInterceptors(shouting))
            .AddOutbox<ShopDb>().AddInbox<ShopDb>().AddDbProjection<ShopDb, SalesProjection>("sales", Topic));
        await app.UseAsync(db => app.Get<Inbox<ShopDb>>().HandleOnceAsync(db, "billing", new TopicEvent<int>(0) { Topic = Topic }, () =>
            Task.Run(() => app.Outbox.Publish(db, Topic, Placed(1) with { MessageId = "one" }))));
        await app.Outbox.FlushAsync();
        await app.Projections.WaitAsync("sales");

        var stored = await Cluster.Topics.ReadAsync(Topic).SingleAsync();
        Assert.Equal(("placed", "ann", "one"), (stored.Type, stored.Key, stored.MessageId));
        Assert.Equal(["OutboxRow", "Sales"], shouting.Seen.Distinct());
    }

    private sealed class ShortStringsDb(DbContextOptions<ShortStringsDb> options) : DbContext(options)
    {
        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
        {
            configurationBuilder.Properties<string>().HaveMaxLength(30).AreUnicode(false);
            configurationBuilder.Properties<Enum>().HaveConversion<string>();
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables();
    }

    private sealed class TenantDb(DbContextOptions<TenantDb> options) : DbContext(options)
    {
        public string? Tenant { get; set; }

        public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default)
        {
            foreach (var entry in ChangeTracker.Entries().Where(entry => entry.State == EntityState.Added))
            {
                entry.Property(nameof(Tenant)).CurrentValue = Tenant ?? throw new InvalidOperationException("there is no tenant");
            }

            return base.SaveChangesAsync(cancellationToken);
        }

        public void Separate<T>(ModelBuilder model)
            where T : class
        {
            model.Entity<T>().Property<string>(nameof(Tenant)).IsRequired();
            model.Entity<T>().HasQueryFilter(row => EF.Property<string>(row, nameof(Tenant)) == Tenant);
        }

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            foreach (var type in modelBuilder.AddActorClusterTables().Model.GetEntityTypes().ToList())
            {
                typeof(TenantDb).GetMethod(nameof(Separate))!.MakeGenericMethod(type.ClrType).Invoke(this, [modelBuilder]);
            }
        }
    }

    /// <summary>Changes the tenant in the middle of the projection's transaction.</summary>
    private sealed class AsTenant : IDbProjection<TenantDb>
    {
        public Task ApplyAsync(TenantDb db, Event received, CancellationToken cancellationToken) =>
            Task.FromResult(db.Tenant = received.Key);

        public Task ResetAsync(TenantDb db, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class UpperCaseStrings : SaveChangesInterceptor
    {
        public System.Collections.Concurrent.ConcurrentQueue<string> Seen { get; } = [];

        public override ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            foreach (var entry in eventData.Context!.ChangeTracker.Entries().Where(entry => entry.State == EntityState.Added))
            {
                Seen.Enqueue(entry.Entity.GetType().Name);
                Rewrite(entry);
            }

            return new(result);
        }

        private static void Rewrite(EntityEntry entry)
        {
            foreach (var property in entry.Properties.Where(property => property.CurrentValue is string))
            {
                property.CurrentValue = ((string)property.CurrentValue!).ToUpperInvariant();
            }
        }
    }
}
