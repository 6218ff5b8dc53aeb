using System.Reflection;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A node that the tests of one class share.</summary>
public sealed class SharedNode : IAsyncLifetime
{
    public ActorClusterTestHost Host { get; private set; } = null!;

    public async Task InitializeAsync() => Host = await ActorClusterTestHost.StartAsync(services =>
        services.AddActorCluster(node => node.AddSaga(SagaDefinition.Named("fulfill").WaitForSignal("packed"))));

    public Task DisposeAsync() => Host.DisposeAsync().AsTask();
}

/// <summary>A test with its own database and topic, which starts instances of an application.</summary>
public abstract class DatabaseTest(SharedNode node) : IClassFixture<SharedNode>, IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-ef-");
    private readonly List<IHost> _hosts = [];

    /// <summary>Null: a new SQLite file.</summary>
    internal string? Connection { get; set; }

    internal RecordedLog Log { get; } = new();

    /// <summary>The environment of the instances that start from now on.</summary>
    internal string EnvironmentName { get; set; } = Environments.Production;

    /// <summary>The folder for the local tables of the instances that start from now on.</summary>
    internal string TablesFolder
    {
        get => field ??= Path.Combine(_folder.FullName, "tables");
        set => field = Path.Combine(_folder.FullName, value);
    }

    protected IActorCluster Cluster => node.Host.Cluster;

    protected bool IsPostgres => Connection?.StartsWith("Host=", StringComparison.Ordinal) == true;

    protected string Topic { get; } = $"orders-{Guid.NewGuid():N}";

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAllAsync();
        _folder.Delete(recursive: true);
    }

    /// <summary>An interface whose one method or getter is replaced. The replacement gets the arguments.</summary>
    internal static T Replace<T>(T inner, string method, Func<object?[], object> replacement)
        where T : class
    {
        var proxy = DispatchProxy.Create<T, Interceptor>();
        ((Interceptor)(object)proxy).Call = (called, arguments) => called.Name == method
            ? replacement(arguments)
            : called.Invoke(inner, BindingFlags.DoNotWrapExceptions, null, arguments, null);
        return proxy;
    }

    internal static NewEvent Placed(int number, string customer = "ann") =>
        NewEvent.Of("placed", customer, new Order($"{number}", customer, number));

    /// <summary>Builds an instance and creates the tables. Its background work begins when the test starts it.</summary>
    internal async Task<Instance> BuildAsync(Action<IServiceCollection> configure, IActorCluster? cluster = null)
    {
        var instance = Build(services => configure(ShopDb.AddTo(services, Connection!).AddSingleton(cluster ?? NewHostClient())));
        await instance.UseAsync(db => db.Database.EnsureCreatedAsync());
        return instance;
    }

    internal async Task<Instance> StartAsync(Action<IServiceCollection> configure, IActorCluster? cluster = null)
    {
        var instance = await BuildAsync(configure, cluster);
        await instance.Host.StartAsync();
        return instance;
    }

    /// <summary>Starts an instance whose context is not the shop's.</summary>
    internal async Task<Instance> StartAsync<TContext>(Action<IServiceCollection> configure)
        where TContext : DbContext
    {
        var instance = Build(services => configure(services.AddSingleton(NewHostClient()).AddDbContextFactory<TContext>(options =>
            _ = IsPostgres ? options.UseNpgsql(Connection) : options.UseSqlite(Connection))));
        await using (var db = instance.NewContext<TContext>())
        {
            await db.Database.EnsureCreatedAsync();
        }

        return await StartAsync(instance);
    }

    /// <summary>Starts an instance with local tables, whose client is in a space.</summary>
    internal Task<Instance> StartLocalAsync<TContext>(string space, Action<IServiceCollection> configure)
        where TContext : DbContext => StartAsync(BuildLocal<TContext>(space, configure));

    internal Instance BuildLocal<TContext>(string space, Action<IServiceCollection> configure)
        where TContext : DbContext => Build(services => configure(services.AddSingleton(NewHostClient().InSpace(space))
        .AddPooledDbContextFactory<TContext>(_ => { }).AddLocalTables<TContext>()));

    /// <summary>A connection string for a database beside the test's own. It does not exist yet.</summary>
    protected string OtherDatabase() => IsPostgres ? $"{Connection};Database={Topic}" : SqliteFile("other.db");

    protected async Task StopAllAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        _hosts.Clear();
    }

    /// <summary>The totals of the orders in the topic.</summary>
    protected async Task<List<int>> PublishedAsync(string? customer = null) =>
        await Cluster.Topics.ReadAsync(Topic, key: customer).Select(each => each.DataAs<Order>()!.Total).ToListAsync();

    /// <summary>A host that serves tenants makes its client refuse calls without a scope, which must not reach the other tests.</summary>
    private IActorCluster NewHostClient() => new ActorClusterClient(((ActorClusterClient)Cluster).Calls with { Guard = new() });

    private string SqliteFile(string name) => $"Data Source={Path.Combine(_folder.FullName, name)};Pooling=false";

    private async Task<Instance> StartAsync(Instance instance)
    {
        try
        {
            await instance.Host.StartAsync();
            return instance;
        }
        catch (InvalidOperationException)
        {
            // A host that could not create its services cannot be stopped.
            _hosts.Remove(instance.Host);
            instance.Host.Dispose();
            throw;
        }
    }

    private Instance Build(Action<IServiceCollection> configure)
    {
        Connection ??= SqliteFile("shop.db");
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = EnvironmentName });
        builder.Logging.AddProvider(Log);
        configure(builder.Services);
        if (!builder.Services.Any(each => each.ServiceType == typeof(ServiceIdentity)))
        {
            builder.Services.AddActorClusterService(Topic, service => service.TablesFolder = TablesFolder);
        }

        var instance = new Instance(builder.Build());
        _hosts.Add(instance.Host);
        return instance;
    }

    internal sealed record Instance(IHost Host)
    {
        public Outbox<ShopDb> Outbox => Get<Outbox<ShopDb>>();

        public DbProjections<ShopDb> Projections => Get<DbProjections<ShopDb>>();

        public T Get<T>()
            where T : notnull => Host.Services.GetRequiredService<T>();

        public ShopDb NewContext() => NewContext<ShopDb>();

        public TContext NewContext<TContext>()
            where TContext : DbContext => Get<IDbContextFactory<TContext>>().CreateDbContext();

        public async Task<T> UseAsync<T>(Func<ShopDb, Task<T>> use)
        {
            await using var db = NewContext();
            return await use(db);
        }

        public Task SaveAsync(string topic, params IEnumerable<NewEvent> events) => UseAsync(db =>
        {
            foreach (var each in events)
            {
                Outbox.Publish(db, topic, each);
            }

            return db.SaveChangesAsync();
        });

        public async Task<HealthReportEntry> HealthAsync() =>
            (await Get<HealthCheckService>().CheckHealthAsync()).Entries[DbContextServices.HealthCheck];

        /// <summary>The readiness check, which is unhealthy until the instance is ready.</summary>
        public async Task<HealthReportEntry> ReadinessAsync() =>
            (await Get<HealthCheckService>().CheckHealthAsync()).Entries[ActorClusterServiceDeclaration.HealthCheck];

        public Task WaitUntilReadyAsync() =>
            Eventually.HoldsAsync("the instance is ready", async () => (await ReadinessAsync()).Status != HealthStatus.Unhealthy);

        public Task WaitUntilUnreadyAsync(string cause) => Eventually.HoldsAsync($"the instance is unready, and says '{cause}'", async () =>
            await ReadinessAsync() is { Status: HealthStatus.Unhealthy, Description: { } text } && text.Contains(cause));

        public Task WaitForHealthAsync(HealthStatus status) =>
            Eventually.HoldsAsync($"the instance is {status}", async () => (await HealthAsync()).Status == status);
    }

    public class Interceptor : DispatchProxy
    {
        public Func<MethodInfo, object?[], object?> Call { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Call(targetMethod!, args ?? []);
    }
}
