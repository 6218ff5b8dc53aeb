using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>
/// The database that record-application has written. Each deposit reaches an aggregate's table, a projection and an inbox. The model must
/// stay as it is, because the tests run no migration.
/// </summary>
internal sealed class RecordedDb(DbContextOptions<RecordedDb> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    public DbSet<Line> Lines => Set<Line>();

    public DbSet<Receipt> Receipts => Set<Receipt>();

    public static void AddTo(IServiceCollection services, string file)
    {
        services.AddDbContext<RecordedDb>(db => db.UseSqlite($"Data Source={file};Pooling=false"));
        services.AddAggregate<Account>().AddAggregateTables<RecordedDb>().AddDbProjection<RecordedDb, Statement>("statement");
        services.AddOutbox<RecordedDb>().AddInbox<RecordedDb>().AddConsumer<Clerk>("clerk");
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddActorClusterTables();
        modelBuilder.AggregateTable<Account>();
    }

    [Topic("accounts")]
    internal sealed record Deposited(int Amount);

    internal sealed record Account(string Id, int Balance, int[] Deposits)
    {
        public static Account Create(Deposited first) => new("", first.Amount, [first.Amount]);

        public Account Apply(Deposited next) => new(Id, Balance + next.Amount, [.. Deposits, next.Amount]);
    }

    /// <summary>The database numbers lines and receipts, so an event that is applied twice leaves two rows.</summary>
    internal sealed record Line(int Id, int Amount);

    internal sealed record Receipt(int Id, int Amount);

    internal sealed class Statement : IDbProjection<RecordedDb, Deposited>
    {
        public async Task ApplyAsync(RecordedDb db, TopicEvent<Deposited> received, CancellationToken cancellationToken) =>
            await db.Lines.AddAsync(new(0, received.Data.Amount), cancellationToken);

        public Task ResetAsync(RecordedDb db, CancellationToken cancellationToken) => db.Lines.ExecuteDeleteAsync(cancellationToken);
    }

    internal sealed class Clerk(RecordedDb db, Inbox<RecordedDb> inbox) : ITopicHandler<Deposited>
    {
        public Task HandleAsync(TopicEvent<Deposited> received, CancellationToken cancellationToken) => inbox.HandleOnceAsync(
            db, received, async () => await db.Receipts.AddAsync(new(0, received.Data.Amount), cancellationToken), cancellationToken);
    }
}
