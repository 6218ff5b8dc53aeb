using System.Data.Common;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Contexts whose connection differs from the relay's.</summary>
public sealed class TenantDatabaseTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    public async Task A_message_for_a_database_without_a_relay_is_refused_when_it_is_added_or_saved()
    {
        var app = await StartAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        app.Outbox.Publish(db, Topic, Placed(1));
        db.Database.SetConnectionString(OtherDatabase());
        await db.Database.EnsureCreatedAsync();
        Assert.Contains("no relay reads", (await Assert.ThrowsAsync<InvalidOperationException>(() => db.SaveChangesAsync())).Message);
        Assert.Throws<InvalidOperationException>(() => db.SaveChanges());

        db.ChangeTracker.Clear();
        Assert.Throws<InvalidOperationException>(() => app.Outbox.StartSaga(db, "fulfill"));
        Assert.False(db.ChangeTracker.HasChanges());
    }

    [Fact]
    public async Task Another_connection_string_for_the_same_database_is_accepted()
    {
        var app = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await using (var db = app.NewContext())
        {
            db.Database.SetConnectionString($"{Connection};Command Timeout=77");
            app.Outbox.Publish(db, Topic, Placed(1));
            await db.SaveChangesAsync();
        }

        await app.Host.StartAsync();
        await app.Outbox.FlushAsync();
        Assert.Equal([1], await PublishedAsync());
        Assert.Empty(Log.Lines);
    }

    [Fact]
    public async Task A_database_with_the_relay_of_another_host_is_accepted_and_a_copy_is_not()
    {
        var web = await StartAsync(services => services.AddOutbox<ShopDb>());
        await web.SaveAsync(Topic, Placed(1));
        await web.Outbox.FlushAsync();
        var identity = await web.UseAsync(db => db.Set<ActorCluster.EntityFrameworkCore.Tables.OutboxIdentityRow>().SingleAsync());

        Connection = OtherDatabase();
        var worker = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await using var tenant = web.NewContext();
        tenant.Database.SetConnectionString(Connection);
        tenant.Add(identity);
        await tenant.SaveChangesAsync();
        Assert.Throws<InvalidOperationException>(() => web.Outbox.Publish(tenant, Topic, Placed(2)));

        identity.Identity = Guid.NewGuid();
        await tenant.SaveChangesAsync();
        await worker.Host.StartAsync();
        web.Outbox.Publish(tenant, Topic, Placed(3));
        await tenant.SaveChangesAsync();
        await worker.Outbox.FlushAsync();
        Assert.Equal([1, 3], await PublishedAsync());
        Assert.Contains("wait for another relay", Assert.Single(Log.Lines));
    }

    [Fact]
    public async Task A_database_that_an_interceptor_chooses_for_the_request_is_refused()
    {
        var routing = new Routing();
        var app = await StartAsync(services =>
            services.ConfigureDbContext<ShopDb>(options => options.AddInterceptors(routing)).AddOutbox<ShopDb>());
        await app.SaveAsync(Topic, Placed(1));
        await app.Outbox.FlushAsync();

        var own = Connection;
        Connection = OtherDatabase();
        await BuildAsync(_ => { });
        routing.Tenant.Value = Connection;
        routing.Default = own;
        await Assert.ThrowsAsync<InvalidOperationException>(() => app.SaveAsync(Topic, Placed(2)));
    }

    private sealed class Routing : DbConnectionInterceptor
    {
        public AsyncLocal<string?> Tenant { get; } = new();

        public string? Default { get; set; }

        public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
            DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken)
        {
            connection.ConnectionString = Tenant.Value ?? Default ?? connection.ConnectionString;
            return new(result);
        }
    }
}
