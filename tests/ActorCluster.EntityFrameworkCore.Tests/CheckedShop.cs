using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A service in production, with an embedded node. Its pipeline can only read the cluster and the database.</summary>
public sealed class CheckedShop : IAsyncLifetime
{
    public const int Orders = 30;

    private readonly int[] _ports = [.. LocalCluster.FreePorts(3)];
    private IHost _host = null!;

    [Topic("shop-orders")]
    internal interface IOrderEvent;

    public string Folder { get; } = Directory.CreateTempSubdirectory("actorcluster-check-").FullName;

    public string Reader => $"Endpoints=127.0.0.1:{_ports[0]};User=pipeline;Password=secret";

    internal IActorCluster Cluster => _host.Services.GetRequiredService<IActorCluster>();

    internal DurableTaskClient Workflows => _host.Services.GetRequiredService<DurableTaskClient>();

    internal DbProjections<ModelDb> Tables => _host.Services.GetRequiredService<DbProjections<ModelDb>>();

    private string Database => $"Data Source={Path.Combine(Folder, "shop.db")};Pooling=false";

    public async Task InitializeAsync()
    {
        _host = new Build().Create(Database, node => node.Hocon = $$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(Directory.CreateDirectory(Path.Combine(Folder, "data")).FullName)}}
              members.n1 { client = "127.0.0.1:{{_ports[0]}}", http = "127.0.0.1:{{_ports[1]}}", remoting = "127.0.0.1:{{_ports[2]}}" }
              auth.bcrypt-cost = 4
            }
            """);
        await using (var db = _host.Services.GetRequiredService<IDbContextFactory<ModelDb>>().CreateDbContext())
        {
            await db.Database.EnsureCreatedAsync();
        }

        await _host.StartAsync();
        await AddUsersAsync();
        await FillAsync();
    }

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    internal IHost HostOf(Build build) =>
        build.Create($"{Database};Mode=ReadOnly", node => node.Hocon = "actorcluster { a node = that must not start");

    internal async Task<(int ExitCode, string Output)> CheckAsync(Build build, string[]? args = null, TextWriter? progress = null)
    {
        using var host = HostOf(build);
        var output = new StringWriter();
        var command = new CheckCommand(host.Services, output, progress ?? TextWriter.Null);
        return (await command.RunAsync(["--cluster", Reader, .. args ?? []], default), $"{output}");
    }

    private async Task AddUsersAsync()
    {
        await Cluster.Auth.AddUserAsync("root", "secret");
        await Cluster.Auth.GrantRoleAsync("root", "root");
        await Cluster.Auth.AddUserAsync("pipeline", "secret");
        await Cluster.Auth.AddRoleAsync("pipeline");
        await Cluster.Auth.GrantRoleAsync("pipeline", "pipeline");
        foreach (var prefix in new[] { "+topics/", "+groups/", "+workflows/" })
        {
            await Cluster.Auth.GrantPermissionAsync("pipeline", RolePermission.ForPrefix(PermittedAccess.Read, prefix));
        }

        await Cluster.Auth.EnableAsync();
    }

    private async Task FillAsync()
    {
        for (var order = 0; order < Orders; order++)
        {
            await Cluster.Streams.Of<Purchase>().UpdateAsync($"o{order}", _ => order < 10 ? [new Placed(5), new Paid()] : [new Placed(5)]);
        }

        await Tables.WaitAsync<Purchase>();
        await Tables.WaitAsync<Takings>();
        await Eventually.HoldsAsync("the group exists", async () => await Cluster.Topics.GetGroupAsync("shop-mail", "mailer") is not null);
        await Cluster.Topics.PauseGroupAsync("shop-mail", "mailer");
        await Cluster.Topics.PublishAsync("m1", new Mailed("ann"));
        await Workflows.ScheduleNewOrchestrationInstanceAsync("Payment", new StartOrchestrationOptions("payment-1"));
        await Workflows.ScheduleNewOrchestrationInstanceAsync("Shipping", new StartOrchestrationOptions("shipping-1"));
        await Workflows.ScheduleNewOrchestrationInstanceAsync("Reminder", "tomorrow", new StartOrchestrationOptions("reminder-1"));
        await Workflows.WaitForInstanceStartAsync("payment-1");
        await Workflows.WaitForInstanceStartAsync("shipping-1");
    }

    internal sealed record Placed(int Sum) : IOrderEvent;

    internal sealed record Paid : IOrderEvent;

    [Topic("shop-mail")]
    internal sealed record Mailed(string To);

    internal sealed record Purchase(int Total, bool IsPaid)
    {
        public static Purchase Create(Placed placed) => new(placed.Sum, IsPaid: false);

        public Purchase Apply(Paid paid) => this with { IsPaid = true };
    }

    internal class Mailer<TEvent> : ITopicHandler<TEvent>
    {
        public Task HandleAsync(TopicEvent<TEvent> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    internal class Takings : IDbProjection<ModelDb, Placed>
    {
        public Task ApplyAsync(ModelDb db, TopicEvent<Placed> received, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task ResetAsync(ModelDb db, CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>The service's code. By default it is that of production.</summary>
    internal sealed record Build
    {
        public Action<IServiceCollection> Aggregate { get; init; } = services => services.AddAggregate<Purchase>();

        public Action<ModelBuilder> Model { get; init; } = model => Table<Purchase>(model, version: 1);

        public Action<IServiceCollection> Handler { get; init; } = services => services.AddConsumer<Mailer<Mailed>>("mailer");

        public Action<IServiceCollection> Projection { get; init; } = services => services.AddDbProjection<ModelDb, Takings>("sales");

        public bool HasLocalTables { get; init; }

        public string FirstStep { get; init; } = "Charge";

        public bool HasShipping { get; init; } = true;

        public bool HasPack { get; init; } = true;

        public static EntityTypeBuilder<T> Table<T>(ModelBuilder model, int version)
            where T : class => model.AggregateTable<T>().ToTable("Orders").HasCodeVersion(version);

        public Build With<T>(int version)
            where T : class => this with { Aggregate = services => services.AddAggregate<T>(), Model = model => Table<T>(model, version) };

        public IHost Create(string database, Action<ActorClusterOptions> node)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            var services = builder.Services.AddActorCluster(node).AddActorClusterService("shop")
                .AddDbContextFactory<ModelDb>(db => ModelDb.Use(db.UseSqlite(database), Model));
            _ = HasLocalTables ? services.AddLocalTables<ModelDb>() : services.AddAggregateTables<ModelDb>();
            Aggregate(services);
            Handler(services);
            Projection(services);
            services.AddWorkflows(AddTasks).UseStopTimeout(TimeSpan.Zero);
            return builder.Build();
        }

        private void AddTasks(DurableTaskRegistry tasks)
        {
            tasks.AddActivityFunc("Charge", _ => Task.CompletedTask).AddOrchestratorFunc("Payment", async context =>
            {
                await context.CallActivityAsync(FirstStep);
                await context.WaitForExternalEvent<bool>("settled");
                await context.CallActivityAsync("Charge");
            });
            if (HasShipping)
            {
                tasks.AddOrchestratorFunc("Shipping", context => context.CallActivityAsync("Pack"));
            }

            if (HasPack)
            {
                tasks.AddActivityFunc("Pack", _ => new TaskCompletionSource().Task);
            }
        }
    }
}
