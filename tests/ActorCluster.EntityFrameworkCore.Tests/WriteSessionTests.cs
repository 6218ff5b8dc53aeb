using ActorCluster.EntityFrameworkCore.Projecting.Aggregates;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class WriteSessionTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-session-");

    [Theory]
    [InlineData("synchronous", 2, 1)]
    [InlineData("cache_size", -2000, -16_384)]
    [InlineData("cache_size", 50, 50)]
    [InlineData("wal_autocheckpoint", 1000, 8000)]
    [InlineData("wal_autocheckpoint", 0, 0)]
    public async Task A_session_gives_the_connection_back_with_the_applications_settings(string pragma, long own, long inSession)
    {
        await using var connection = new SqliteConnection($"Data Source={Path.Combine(_folder.FullName, "rows.db")};Pooling=false");
        await connection.OpenAsync();
        Execute("PRAGMA journal_mode = WAL");
        Execute($"PRAGMA {pragma} = {own}");
        await using var services = new ServiceCollection().AddDbContext<DbContext>(db => db.UseSqlite(connection)).BuildServiceProvider();
        var session = new WriteSession(new Database(services.GetRequiredService<IServiceScopeFactory>(), typeof(DbContext)), true);

        await session.RunAsync(_ => Task.FromResult(true), default);
        Assert.Equal(inSession, Execute($"PRAGMA {pragma}"));

        await session.CloseAsync();
        Assert.Equal(own, Execute($"PRAGMA {pragma}"));

        object? Execute(string sql)
        {
            using var command = new SqliteCommand(sql, connection);
            return command.ExecuteScalar();
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
