using ActorCluster.TemplateShop;
using JasperFx.Events;
using JasperFx.Events.Projections;
using Marten;
using Marten.Services;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using Wolverine;
using Wolverine.Marten;
using Wolverine.Runtime;

namespace ActorCluster.WolverineShop;

/// <summary>Marten with Wolverine on PostgreSQL, with their options for speed that keep every order and message durable.</summary>
internal sealed class MartenShop(IHost host, NpgsqlDataSource table, CommitNotices commits) : IShop
{
    /// <summary>As many as there are callers.</summary>
    private const int ParallelSteps = 64;

    private readonly IWolverineRuntime _runtime = host.Services.GetRequiredService<IWolverineRuntime>();

    public CommitNotices Commits => commits;

    public Bank Bank => host.Services.GetRequiredService<Bank>();

    public static async Task<IShop> StartAsync(string postgres)
    {
        var commits = new CommitNotices();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddSingleton<Bank>();
        builder.Services.AddMarten(options => Configure(options, postgres, new(commits)))
            .UseLightweightSessions().ApplyAllDatabaseChangesOnStartup().IntegrateWithWolverine();
        builder.Services.AddWolverine(ExtensionDiscovery.ManualOnly, options =>
        {
            options.UseRuntimeCompilation();
            options.Discovery.DisableConventionalDiscovery().IncludeType(typeof(PaymentSaga)).IncludeType(typeof(ChargeOrderHandler));
            options.Durability.Mode = DurabilityMode.Solo;
            options.Policies.AutoApplyTransactions();
            options.LocalQueueFor<ChargeOrder>().UseDurableInbox().MaximumParallelMessages(ParallelSteps);
            options.LocalQueueFor<OrderCharged>().UseDurableInbox().MaximumParallelMessages(ParallelSteps);
        });
        var host = builder.Build();
        await host.StartAsync();
        return new MartenShop(host, NpgsqlDataSource.Create(postgres), commits);
    }

    public Task PlaceAsync(string id, OrderPlaced placed) => new MessageBus(_runtime).InvokeAsync(new PlaceOrder(id, placed));

    public async Task<long> CountPaidAsync(string firstId, string lastId)
    {
        await using var query = table.CreateCommand(
            $"SELECT count(*) FROM mt_doc_orderdocument WHERE id BETWEEN '{firstId}' AND '{lastId}' AND data ->> 'Status' = 'paid'");
        return (long)(await query.ExecuteScalarAsync())!;
    }

    public async Task<List<(Order Order, long Version)>> ReadAllAsync()
    {
        await using var session = host.Services.GetRequiredService<IDocumentStore>().QuerySession();
        var rows = await QueryableExtensions.ToListAsync(session.Query<OrderDocument>());
        return [.. rows.Select(row => (new Order(row.Id, row.Item, row.Total, row.Status), row.Events))];
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
        await table.DisposeAsync();
    }

    private static void Configure(StoreOptions options, string postgres, CommitListener listener)
    {
        options.Connection(postgres);
        options.DisableNpgsqlLogging = true;
        options.Events.StreamIdentity = StreamIdentity.AsString;
        options.Events.AppendMode = EventAppendMode.Quick;
        options.Events.UseIdentityMapForAggregates = true;
        options.Projections.Add(new OrderDocuments(), ProjectionLifecycle.Inline);
        options.Listeners.Add(listener);
    }

    private sealed class CommitListener(CommitNotices commits) : DocumentSessionListenerBase
    {
        public override Task AfterCommitAsync(IDocumentSession session, IChangeSet commit, CancellationToken token)
        {
            commits.Raise();
            return Task.CompletedTask;
        }
    }
}
