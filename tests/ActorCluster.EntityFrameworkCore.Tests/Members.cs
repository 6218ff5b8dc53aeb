using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A club's application in a space of its own. Its two builds keep one table, in which each address is unique.</summary>
internal sealed class Members(DatabaseTest test, IActorCluster cluster, string space)
{
    public const string Topic = "members";

    [Topic(Topic)]
    internal interface IMemberEvent;

    internal interface IMember
    {
        string Id { get; }

        string Email { get; }

        int Balance { get; }
    }

    public string Space => space;

    public static async Task<Members> CreateAsync(DatabaseTest test, IActorCluster cluster, string name)
    {
        await cluster.Spaces.CreateAsync(name[..20]);
        return new(test, cluster, name[..20]);
    }

    public static string TextOf(IMember member) => $"{member.Id} {member.Email} {member.Balance}";

    public IDisposable Enter() => SpaceScope.Enter(space);

    public Task AppendAsync(string key, params object[] events) => cluster.AppendUncheckedAsync(Topic, key, null, events);

    public Task EraseAsync(string key) => cluster.Streams.EraseAsync(Topic, key);

    /// <summary>New streams whose keys and addresses are numbers.</summary>
    public async Task JoinAsync(int count, params object[] later)
    {
        await cluster.Topics.UpdateAsync(Topic, new() { IndexByKey = true });
        var events = Enumerable.Range(0, count)
            .SelectMany(key => later.Prepend(new Joined($"{key}")).Select(each => NewEvent.For($"{key}", each)));
        foreach (var batch in events.Chunk(500))
        {
            await cluster.Topics.PublishAllAsync([new(Topic, batch) { IsUnchecked = true }]);
        }
    }

    public Task<App> StartAsync<T>(Action<DbContextOptionsBuilder>? configure = null)
        where T : class, IMember => StartAsync<T, Db<T>>(configure);

    public async Task<App> StartAsync<T, TContext>(Action<DbContextOptionsBuilder>? configure = null)
        where T : class, IMember
        where TContext : DbContext => new App<T, TContext>(cluster, await test.StartAsync<TContext>(services =>
        services.ConfigureDbContext<TContext>(options => configure?.Invoke(options), ServiceLifetime.Singleton)
            .AddAggregateTables<TContext>(space)));

    /// <summary>An instance with local tables, in which <see cref="Tallying"/> runs beside the aggregate's table.</summary>
    public async Task<App> StartLocalAsync<T>(Action<IServiceCollection>? configure = null, int version = 0)
        where T : class, IMember => new App<T, LocalDb<T>>(cluster, await test.StartLocalAsync<LocalDb<T>>(space, services =>
    {
        services.AddDbProjection<LocalDb<T>, Tallying>(Tallying.Name, Topic, options => options.Version = version);
        configure?.Invoke(services);
    }));

    /// <summary>What <see cref="Tallying"/> must have, from the events that the topic has now.</summary>
    public async Task<List<string>> TalliesAsync() =>
    [
        .. (await cluster.Topics.ReadAsync(Topic).ToListAsync()).CountBy(each => each.Key)
            .Select(each => $"{each.Key} {each.Value}").Order(StringComparer.Ordinal),
    ];

    internal sealed record Joined(string Email) : IMemberEvent;

    internal sealed record Moved(string Email) : IMemberEvent;

    internal sealed record Paid(int Amount) : IMemberEvent;

    internal sealed record Rewarded : IMemberEvent;

    internal sealed record Old(string Id, string Email, int Balance) : IMember
    {
        public static Old Create(Joined joined) => new("", joined.Email, 0);

        public Old Apply(Moved moved) => this with { Email = moved.Email };

        public Old Apply(Paid paid) => this with { Balance = Balance + paid.Amount };

        public Old Apply(Rewarded rewarded) => throw new InvalidOperationException($"{Id} cannot be Rewarded");
    }

    /// <summary>It counts payments twice, and supports rewards.</summary>
    internal sealed record New(string Id, string Email, int Balance) : IMember
    {
        public static New Create(Joined joined) => new("", joined.Email, 0);

        public New Apply(Moved moved) => this with { Email = moved.Email };

        public New Apply(Paid paid) => this with { Balance = Balance + (2 * paid.Amount) };

        public New Apply(Rewarded rewarded) => this with { Balance = Balance + 100 };
    }

    /// <summary>As <see cref="New"/>, with a further column.</summary>
    internal sealed record Wide(string Id, string Email, int Balance, int Payments) : IMember
    {
        public static Wide Create(Joined joined) => new("", joined.Email, 0, 0);

        public Wide Apply(Moved moved) => this with { Email = moved.Email };

        public Wide Apply(Paid paid) => this with { Balance = Balance + (2 * paid.Amount), Payments = Payments + 1 };

        public Wide Apply(Rewarded rewarded) => this with { Balance = Balance + 100 };
    }

    internal sealed class Tally
    {
        public required string Id { get; init; }

        public int Events { get; set; }
    }

    /// <summary>Counts the events of each key. It cannot erase.</summary>
    internal class Tallying : IDbProjection<DbContext>
    {
        public const string Name = "tallies";

        public virtual async Task ApplyAsync(DbContext db, Event received, CancellationToken cancellationToken)
        {
            var tally = await db.FindAsync<Tally>([received.Key], cancellationToken) ?? db.Add(new Tally { Id = received.Key }).Entity;
            tally.Events++;
        }

        public Task ResetAsync(DbContext db, CancellationToken cancellationToken) => db.Set<Tally>().ExecuteDeleteAsync(cancellationToken);
    }

    internal sealed class LocalDb<T>(DbContextOptions<LocalDb<T>> options) : Db<T>(options)
        where T : class, IMember
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            base.OnModelCreating(modelBuilder);
            modelBuilder.Entity<Tally>();
        }
    }

    internal class Db<T>(DbContextOptions options) : DbContext(options)
        where T : class, IMember
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<T>().ToTable("Members").HasIndex(nameof(IMember.Email)).IsUnique();
    }

    /// <summary>An instance of either build.</summary>
    internal abstract class App(DatabaseTest.Instance instance)
    {
        public DatabaseTest.Instance Instance => instance;

        public abstract DbContext NewContext();

        public abstract Task WaitAsync(AcceptedRows accepted = AcceptedRows.None);

        public abstract Task RebuildAsync();

        /// <summary>The rows of <see cref="Tallying"/>, after a wait.</summary>
        public abstract Task<List<string>> TalliesAsync();

        /// <summary>The rows without a wait.</summary>
        public abstract Task<List<IMember>> ReadAsync();

        /// <summary>Null if the stream is empty.</summary>
        public abstract Task<IMember?> FoldAsync(string key);

        public async Task<List<string>> RowsAsync(AcceptedRows accepted = AcceptedRows.None)
        {
            await WaitAsync(accepted);
            return [.. (await ReadAsync()).Select(TextOf).Order(StringComparer.Ordinal)];
        }

        public async Task<bool> IsHealthyAsync() => await ProblemsAsync() == "";

        public async Task<string> ProblemsAsync()
        {
            var report = await instance.Get<HealthCheckService>().CheckHealthAsync();
            return string.Concat(report.Entries.Values.Where(each => each.Status != HealthStatus.Healthy).Select(each => each.Description));
        }

        public async Task ExecuteAsync(string sql)
        {
            await using var db = NewContext();
            await db.Database.ExecuteSqlRawAsync(sql);
        }

        /// <summary>One of the table's rows among the projections.</summary>
        public async Task<ProjectionRow> MarkerAsync(string suffix)
        {
            await using var db = NewContext();
            return await db.Set<ProjectionRow>().SingleAsync(row => row.Name.EndsWith(suffix));
        }
    }

    private sealed class App<T, TContext>(IActorCluster cluster, DatabaseTest.Instance instance) : App(instance)
        where T : class, IMember
        where TContext : DbContext
    {
        public override DbContext NewContext() => Instance.NewContext<TContext>();

        public override Task WaitAsync(AcceptedRows accepted = AcceptedRows.None) =>
            Instance.Get<DbProjections<TContext>>().WaitAsync<T>(accepted);

        public override Task RebuildAsync() => Instance.Get<DbProjections<TContext>>().RebuildAsync<T>();

        public override async Task<List<string>> TalliesAsync()
        {
            await Instance.Get<DbProjections<TContext>>().WaitAsync(Tallying.Name);
            await using var db = NewContext();
            return [.. (await db.Set<Tally>().ToListAsync()).Select(each => $"{each.Id} {each.Events}").Order(StringComparer.Ordinal)];
        }

        public override async Task<List<IMember>> ReadAsync()
        {
            await using var db = NewContext();
            return [.. await db.Set<T>().AsNoTracking().ToListAsync()];
        }

        public override async Task<IMember?> FoldAsync(string key) => (await cluster.Streams.Of<T>().LoadAsync(key)).State;
    }
}
