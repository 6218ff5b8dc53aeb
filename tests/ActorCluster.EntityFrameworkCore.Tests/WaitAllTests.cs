using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class WaitAllTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    private string Source => $"Data Source={Path.Combine(_folder.FullName, "library.db")};Pooling=false";

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("wait-all-shelves")]
    [InlineData("wait-all-books")]
    public async Task One_wait_covers_each_table_and_accepts_only_the_named_rows(string brokenTopic)
    {
        await using var db = await CreateDatabaseAsync();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddDbContext<LibraryDb>(own => own.UseSqlite(Source)).AddAggregateTables<LibraryDb>());
        var tables = host.Services.GetRequiredService<DbProjections<LibraryDb>>();
        await host.Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync<Shelf>("a", _ => [new ShelfBuilt()]);
            await commit.UpdateAsync<Book>("b", _ => [new BookBought()]);
        });

        await tables.WaitAllAsync();
        Assert.Equal((1, 1), (await db.Set<Shelf>().CountAsync(), await db.Set<Book>().CountAsync()));

        await host.Cluster.Topics.PublishAllAsync([new(brokenTopic, [new NewEvent("FromALaterBuild", "c", "{}")]) { IsUnchecked = true }]);
        await Assert.ThrowsAsync<ActorClusterException>(() => tables.WaitAllAsync());
        await Assert.ThrowsAsync<ActorClusterException>(() => tables.WaitAllAsync(AcceptedRows.Outdated));
        await tables.WaitAllAsync(AcceptedRows.Parked);
    }

    [Fact]
    public async Task A_wait_passes_over_other_spaces_projections_but_not_over_all_of_them()
    {
        await using var db = await CreateDatabaseAsync();
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddDbContext<LibraryDb>(own => own.UseSqlite(Source)).AddAggregateTables<LibraryDb>()
            .AddDbProjection<LibraryDb, Loans>("loans", "loans", spaces: "branch-*"));
        var tables = host.Services.GetRequiredService<DbProjections<LibraryDb>>();

        await tables.WaitAllAsync();

        using var scope = SpaceScope.Enter("depot");
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => tables.WaitAllAsync());
        Assert.Contains("enter the right SpaceScope", refusal.Message);
        await host.Clock.SettleTablesAsync();
    }

    private async Task<LibraryDb> CreateDatabaseAsync()
    {
        var db = new LibraryDb(new DbContextOptionsBuilder<LibraryDb>().UseSqlite(Source).UseAggregateTables().Options);
        await db.Database.EnsureCreatedAsync();
        return db;
    }

    private sealed class Loans : IDbProjection<LibraryDb>
    {
        public Task ApplyAsync(LibraryDb db, Event received, CancellationToken stop) => Task.CompletedTask;

        public Task ResetAsync(LibraryDb db, CancellationToken stop) => Task.CompletedTask;
    }

    [Topic("wait-all-shelves")]
    private sealed record ShelfBuilt;

    [Topic("wait-all-books")]
    private sealed record BookBought;

    private sealed record Shelf(string Id)
    {
        public static Shelf Create(ShelfBuilt built) => new("");
    }

    private sealed record Book(string Id)
    {
        public static Book Create(BookBought bought) => new("");
    }

    private sealed class LibraryDb(DbContextOptions<LibraryDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.AddActorClusterTables();
            modelBuilder.AggregateTable<Shelf>();
            modelBuilder.AggregateTable<Book>();
        }
    }
}
