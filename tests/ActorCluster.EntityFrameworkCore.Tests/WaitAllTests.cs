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

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("wait-all-shelves")]
    [InlineData("wait-all-books")]
    public async Task One_wait_covers_each_table_and_accepts_only_the_named_rows(string brokenTopic)
    {
        var options = new DbContextOptionsBuilder<LibraryDb>();
        var source = $"Data Source={Path.Combine(_folder.FullName, "library.db")};Pooling=false";
        await using var db = new LibraryDb(options.UseSqlite(source).UseAggregateTables().Options);
        await db.Database.EnsureCreatedAsync();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddDbContext<LibraryDb>(own => own.UseSqlite(source)).AddAggregateTables<LibraryDb>());
        var tables = host.Services.GetRequiredService<DbProjections<LibraryDb>>();
        await host.Cluster.CommitAsync(async commit =>
        {
            await commit.UpdateAsync<Shelf>("a", _ => [new ShelfBuilt()]);
            await commit.UpdateAsync<Book>("b", _ => [new BookBought()]);
        });

        await tables.WaitAllAsync();
        Assert.Equal((1, 1), (await db.Set<Shelf>().CountAsync(), await db.Set<Book>().CountAsync()));

        await host.Cluster.Topics.PublishAsync(brokenTopic, [new NewEvent("FromALaterBuild", "c", "{}")]);
        await Assert.ThrowsAsync<ActorClusterException>(() => tables.WaitAllAsync());
        await tables.WaitAllAsync(AcceptedRows.Parked);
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
            modelBuilder.AggregateTable<Shelf>(AggregateMapping.ComplexTypes);
            modelBuilder.AggregateTable<Book>(AggregateMapping.ComplexTypes);
        }
    }
}
