using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A database that ignores case, as SQL Server and MySQL do by default.</summary>
public sealed class CollationTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly string[] Spellings = ["billing", "Billing", "BILLING"];

    [Fact]
    public async Task Groups_whose_names_differ_in_case_each_handle_an_event_once()
    {
        var app = await StartAsync<CaselessDb>(services => services.AddInbox<CaselessDb>());
        var deliveries = Spellings.Concat(Spellings).Select(group => Task.Run(async () => await HandleAsync(app, group) ? group : null));
        Assert.Equivalent(Spellings, (await Task.WhenAll(deliveries)).OfType<string>().ToArray(), strict: true);
    }

    [Fact]
    public async Task A_row_stays_until_its_own_group_has_passed_it()
    {
        await Cluster.Topics.PublishAsync(Topic, [Placed(1), Placed(2)]);
        await Cluster.Topics.UpdateGroupAsync(Topic, "billing", new(), TopicStart.Offset(3));
        await Cluster.Topics.UpdateGroupAsync(Topic, "Billing", new(), TopicStart.Offset(2));
        var app = await StartAsync<CaselessDb>(services => services.AddInbox<CaselessDb>(keepFor: TimeSpan.FromMilliseconds(20)));
        await HandleAsync(app, "Billing", offset: 2);
        await HandleAsync(app, "billing", offset: 1);

        await using var db = app.NewContext<CaselessDb>();
        var rows = db.Set<ActorCluster.EntityFrameworkCore.Tables.InboxRow>();
        await Eventually.HoldsAsync("the passed row is deleted", async () => !await rows.AnyAsync(row => row.Offset == 1));
        Assert.False(await HandleAsync(app, "Billing", offset: 2));
    }

    [Fact]
    public async Task Projections_whose_names_the_database_cannot_tell_apart_are_reported()
    {
        await StartAsync<CaselessDb>(services =>
            services.AddDbProjection<CaselessDb, Nothing>("sales", Topic).AddDbProjection<CaselessDb, Nothing>("Sales", Topic));
        await Log.WaitForAsync("the database cannot tell the projections");
    }

    private async Task<bool> HandleAsync(Instance app, string group, long offset = 1)
    {
        await using var db = app.NewContext<CaselessDb>();
        var received = new TopicEvent<int>(0) { Topic = Topic, Offset = offset, At = DateTimeOffset.UnixEpoch };
        return await app.Get<Inbox<CaselessDb>>().HandleOnceAsync(db, group, received, () => Task.CompletedTask);
    }

    private sealed class CaselessDb(DbContextOptions<CaselessDb> options) : DbContext(options)
    {
        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
            configurationBuilder.Properties<string>().UseCollation("NOCASE");

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddActorClusterTables();
            if (Database.IsNpgsql())
            {
                modelBuilder.HasCollation("NOCASE", locale: "und-u-ks-level2", provider: "icu", deterministic: false);
            }
        }
    }

    private sealed class Nothing : IDbProjection<DbContext>
    {
        public Task ApplyAsync(DbContext db, Event received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ResetAsync(DbContext db, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
