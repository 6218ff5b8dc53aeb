using System.Data.Common;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Projecting;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A database of the application's own that lacks a migration, or is down.</summary>
public sealed class WaitEndTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 20)]
    public void Retries_that_get_no_further_end_a_wait(bool hasFailure, int timeoutSeconds) => Assert.All(Tier.Seeds(1, 50), seed =>
    {
        var random = new Random(seed);
        var progress = ProjectionProgress.Start;
        var ended = FindEnd(hasFailure, _ =>
        {
            // Each retry takes the table over, begins a check, and may finish that before its batch fails again.
            RowCheck check = new(CheckPhase.End, Cursor: 0, IsUrgent: true) { Step = Guid.NewGuid() };
            return progress = random.Next(4) switch
            {
                0 => progress with { Owner = Guid.NewGuid(), Check = check },
                1 => progress with { Check = null },
                _ => progress,
            };
        });
        Assert.InRange(ended!.Value.TotalSeconds, timeoutSeconds, timeoutSeconds + 10);
    });

    [Fact]
    public void A_wait_goes_on_through_slow_steps_a_rebuild_and_failures_that_get_further()
    {
        var start = ProjectionProgress.Start;
        RowCheck check = new(CheckPhase.End, Cursor: 0, IsUrgent: true);
        Assert.Null(FindEnd(hasFailure: false, _ => start with { Check = check with { Step = Guid.NewGuid() } }));

        var rebuilder = Guid.NewGuid();
        Assert.Null(FindEnd(hasFailure: false, poll => poll < 5 ? start with { Position = 5000 } : new(default, rebuilder, poll, null)));
        Assert.Null(FindEnd(hasFailure: true, poll => start with { Owner = Guid.NewGuid(), Position = poll / 50 }));
    }

    [Fact]
    public async Task A_missing_column_ends_each_wait_and_keeps_a_new_instance_unready_until_its_migration()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        using var scope = members.Enter();
        await members.JoinAsync(2, new Paid(1));
        await (await members.StartAsync<New>()).WaitAsync();
        await StopAllAsync();

        var app = await members.StartAsync<Wide, MigratedDb>();

        await app.Instance.WaitUntilUnreadyAsync("Apply the pending migrations: 20270101_AddPayments");
        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.WaitAsync().WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Equal(ErrorCodes.Unavailable, refusal.Code);
        Assert.Contains("Payments", refusal.Message);

        await app.ExecuteAsync("""ALTER TABLE "Members" ADD COLUMN "Payments" INTEGER NOT NULL DEFAULT 0""");
        await app.Instance.WaitUntilReadyAsync();
        await app.WaitAsync();
        Assert.All(await app.ReadAsync(), row => Assert.Equal(1, ((Wide)row).Payments));
    }

    [Fact]
    public async Task A_missing_column_of_a_projection_keeps_it_unready_but_an_unused_table_does_not()
    {
        var app = await BuildAsync(services => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic));
        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync("""DROP TABLE "Invoices"; ALTER TABLE "Sales" DROP COLUMN "Total" """));
        await app.Host.StartAsync();
        await app.WaitUntilUnreadyAsync("dotnet ef migrations add");

        await app.UseAsync(db => db.Database.ExecuteSqlRawAsync("""ALTER TABLE "Sales" ADD COLUMN "Total" BIGINT NOT NULL DEFAULT 0"""));

        await app.WaitUntilReadyAsync();
    }

    [Fact]
    public async Task While_the_database_is_down_a_wait_is_unavailable_and_a_new_instance_is_only_degraded()
    {
        var outage = new Outage();
        var app = await BuildAsync(services => services.AddDbProjection<ShopDb, SalesProjection>("sales", Topic)
            .ConfigureDbContext<ShopDb>(db => db.AddInterceptors(outage)));
        outage.IsDown = true;
        await app.Host.StartAsync();

        var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.Projections.WaitAsync("sales"));

        Assert.Equal(ErrorCodes.Unavailable, refusal.Code);
        Assert.Contains("the server is down", refusal.Message);
        await Eventually.HoldsAsync("it is degraded", async () => (await app.ReadinessAsync()).Status == HealthStatus.Degraded);
    }

    /// <returns>When the wait is stuck; null if it goes on for two minutes.</returns>
    private static TimeSpan? FindEnd(bool hasFailure, Func<int, ProjectionProgress> progressAt)
    {
        var wait = new WaitState(MayTakeOver: true, TimeSpan.FromSeconds(20)) { Target = new(LastOffset: 10_000) };
        for (var poll = 0; poll < 1200; poll++)
        {
            var now = poll * Poll;
            var facts = new WaitFacts(progressAt(poll), RowAuthor.Accepted, Lock: default, hasFailure, now);
            (wait, var verdict) = TableMachine.Wait(wait with { TailReadAt = now }, facts);
            if (verdict != WaitVerdict.Pause)
            {
                Assert.Equal(WaitVerdict.Stuck, verdict);
                return now;
            }
        }

        return null;
    }

    internal sealed class MigratedDb(DbContextOptions<MigratedDb> options) : Db<Wide>(options);

    [DbContext(typeof(MigratedDb))]
    [Migration("20270101_AddPayments")]
    internal sealed class AddPayments : Migration
    {
        protected override void Up(MigrationBuilder migrationBuilder) => migrationBuilder.AddColumn<int>("Payments", "Members");
    }

    private sealed class Outage : DbConnectionInterceptor
    {
        public bool IsDown { get; set; }

        public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
            DbConnection connection, ConnectionEventData eventData, InterceptionResult result,
            CancellationToken cancellationToken = default)
        {
            // Providers wrap a transient error like this.
            return IsDown ? throw new InvalidOperationException("a transient failure", new ServerDownException()) : new(result);
        }
    }

    private sealed class ServerDownException() : DbException("the server is down");
}
