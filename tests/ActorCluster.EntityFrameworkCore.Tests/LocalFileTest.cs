using System.Text;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A test whose instances keep a club's members in a local file.</summary>
public abstract class LocalFileTest(SharedNode node) : DatabaseTest(node)
{
    private protected Members Club { get; private set; } = null!;

    private protected string[] Files => Directory.GetFiles(TablesFolder, "*.db");

    /// <summary>Creates the test's space with some members.</summary>
    private protected async Task<Members> JoinAsync(int count, params object[] later)
    {
        Club = await CreateAsync(this, Cluster, Topic);
        using var scope = Club.Enter();
        await Club.JoinAsync(count, later);
        return Club;
    }

    /// <summary>Runs an instance until it is ready, and compares its rows without a further wait.</summary>
    /// <returns>The only file that it leaves.</returns>
    private protected async Task<string> FillAsync<T>(int version = 0)
        where T : class, IMember
    {
        await StopAllAsync();
        var app = await Club.StartLocalAsync<T>(version: version);
        await app.Instance.WaitUntilReadyAsync();
        var rows = await app.ReadAsync();
        Assert.Equal((await Club.TalliesAsync()).Count, rows.Count);
        foreach (var row in rows)
        {
            Assert.Equal(await app.FoldAsync(row.Id), row);
        }

        Assert.Equal(await Club.TalliesAsync(), await app.TalliesAsync());
        await Eventually.HoldsAsync("one file is left", () => Files.Length == 1);
        await StopAllAsync();
        return Files[0];
    }

    /// <summary>Starts an instance that serves the test's space through a wildcard.</summary>
    private protected Task<Instance> StartTenantsAsync<T>(string moreSpaces = "", Action<DbContextOptionsBuilder>? configure = null)
        where T : class, IMember => StartAsync(services => services.AddLocalTables<TenantsDb<T>>($"{Club.Space}*{moreSpaces}")
        .ConfigureDbContext<TenantsDb<T>>(options => configure?.Invoke(options)));

    private protected async Task<byte[]> BackUpAsync()
    {
        using var backup = new MemoryStream();
        await Cluster.Backups.SaveAsync(backup);
        return backup.ToArray();
    }

    private protected Task RestoreAsync(byte[] backup, bool isPaused) =>
        Cluster.Spaces.RestoreAsync(Club.Space, new MemoryStream(backup), new() { Replace = true, Paused = isPaused });

    private protected bool HasBytesOf(string text) => Directory.GetFiles(TablesFolder, "*.db*")
        .Where(path => !path.EndsWith("-shm", StringComparison.Ordinal))
        .Any(path => LiveFile.ReadAllBytes(path).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    /// <summary>Hangs or throws at one offset.</summary>
    private protected sealed class Obstructed : Tallying
    {
        public long At { get; init; }

        public bool Throws { get; init; }

        public List<long> Applied { get; } = [];

        public void AddTo(IServiceCollection services) => services.AddSingleton<Tallying>(this);

        public override async Task ApplyAsync(DbContext db, Event received, CancellationToken cancellationToken)
        {
            if (received.Offset == At && Throws)
            {
                throw new InvalidOperationException("a bug");
            }

            await Task.Delay(received.Offset == At ? Timeout.Infinite : 0, cancellationToken);
            Applied.Add(received.Offset);
            await base.ApplyAsync(db, received, cancellationToken);
        }
    }

    private sealed class TenantsDb<T>(DbContextOptions<TenantsDb<T>> options) : DbContext(options)
        where T : class, IMember
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<T>().PerSpace();
    }
}
