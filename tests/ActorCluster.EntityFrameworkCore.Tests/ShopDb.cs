using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Tests.EntityFrameworkCore;

internal sealed record Order(string Id, string Customer, int Total);

/// <summary>Has no unique column, so an order that is handled twice has two invoices.</summary>
internal sealed record Invoice(string OrderId)
{
    public long Id { get; init; }
}

internal sealed class Sales
{
    public required string Id { get; init; }

    public int Orders { get; set; }

    public long Total { get; set; }
}

/// <summary>The application of these tests. Its contexts are pooled and have a retrying execution strategy.</summary>
internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Invoice> Invoices => Set<Invoice>();

    public DbSet<Sales> Sales => Set<Sales>();

    public static IServiceCollection AddTo(IServiceCollection services, string connection) =>
        services.AddPooledDbContextFactory<ShopDb>(options => _ = connection.StartsWith("Host=", StringComparison.Ordinal)
            ? options.UseNpgsql(connection, npgsql => npgsql.EnableRetryOnFailure())
            : options.UseSqlite(connection, sqlite => sqlite.ExecutionStrategy(dependencies => new RetryTimeouts(dependencies))));

    /// <summary>Counts the rows of one of the package's tables.</summary>
    public Task<int> CountAsync(string table)
    {
        var sql = $"""SELECT CAST(COUNT(*) AS INTEGER) AS "Value" FROM "{table}" """;
        return Database.SqlQueryRaw<int>(sql).SingleAsync();
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddActorClusterTables().Entity<Invoice>().SharedBySpaces();
        modelBuilder.Entity<Sales>().SharedBySpaces();
    }

    private sealed class RetryTimeouts(ExecutionStrategyDependencies dependencies) : ExecutionStrategy(dependencies, 3, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
    }
}

/// <summary>Sums the orders of each customer. It queries instead of calling Find, so it needs the earlier events to be saved.</summary>
internal class SalesProjection : IDbProjection<ShopDb>
{
    public virtual async Task ApplyAsync(ShopDb db, Event received, CancellationToken cancellationToken)
    {
        var order = received.DataAs<Order>()!;
        var sales = await db.Sales.SingleOrDefaultAsync(each => each.Id == order.Customer, cancellationToken)
            ?? db.Sales.Add(new() { Id = order.Customer }).Entity;
        sales.Orders++;
        sales.Total += order.Total;
    }

    public Task ResetAsync(ShopDb db, CancellationToken cancellationToken) => db.Sales.ExecuteDeleteAsync(cancellationToken);
}
