using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Services;
using ActorCluster.Workflows;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>A node, and instances in this process of a service with a handler, a worker and a table.</summary>
public abstract class VisitService : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];

    private protected ServedNode Node { get; private set; } = null!;

    protected ActorClusterClient Cluster { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Node = await ServedNode.AloneAsync();
        Cluster = new(Node.Client);
        var options = new DbContextOptionsBuilder<VisitDb>().UseSqlite(ConnectionTo("visits.db")).UseAggregateTables();
        await using var db = new VisitDb(options.Options);
        await db.Database.EnsureCreatedAsync();
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.ToList().Select(StopAsync));
        await Cluster.DisposeAsync();
        await Node.DisposeAsync();
    }

    protected async Task<IHost> StartAsync(string build, bool hasDatabase = true)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(Node.Client)
            .AddActorClusterService("visits", service => service.Build = build)
            .AddConsumer<Greeter>("greetings")
            .AddDbContext<VisitDb>(db => db.UseSqlite(ConnectionTo(hasDatabase ? "visits.db" : "missing.db")))
            .AddAggregateTables<VisitDb>()
            .AddWorkflows(tasks => tasks.AddActivityFunc("Greet", _ => "hello"));
        var host = builder.Build();
        _hosts.Add(host);
        await Task.Run(() => host.StartAsync());
        return host;
    }

    protected async Task StopAsync(IHost host)
    {
        _hosts.Remove(host);
        await host.StopAsync();
        host.Dispose();
    }

    /// <summary>The instance sends no last report, as in a crash.</summary>
    protected void Abandon(IHost host)
    {
        _hosts.Remove(host);
        host.Dispose();
    }

    /// <summary>Ages all reports. A living instance's next report undoes that.</summary>
    protected void PassSilenceTimeout() =>
        Node.Node.Replica.ServiceBoard.Pass((long)new ActorClusterServiceOptions().SilenceTimeout.TotalMilliseconds);

    /// <returns>The ID of the instance with this build.</returns>
    protected async Task<string> WhenInstanceIsAsync(string build, string state)
    {
        var service = await Cluster.WaitForServiceAsync("visits", $"the instance of {build} is {state}", service =>
            service.Instances.Any(each => each.Build == build && each.State == state));
        return service.Instances.Single(each => each.Build == build).Id;
    }

    private string ConnectionTo(string file) => $"Data Source={Path.Combine(Node.Folder, file)};Pooling=false";

    [Topic("visits")]
    internal sealed record Arrived(string Visitor);

    internal sealed record Visit(string Id, string Visitor)
    {
        public static Visit Create(Arrived arrived) => new("", arrived.Visitor);
    }

    private sealed class Greeter : ITopicHandler<Arrived>
    {
        public Task HandleAsync(TopicEvent<Arrived> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class VisitDb(DbContextOptions<VisitDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Visit>();
    }
}
