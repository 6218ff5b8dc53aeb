using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Mistakes that show whether the checks work.</summary>
public enum PlantedBug
{
    None,
    TransferInTwoCommits,
    WorkflowOutsideHandlersCommit,
    DecisionOnStaleState,
    QueryWithoutWait,
    SharedObject,
    EarlyRefusal,
    StaleCache,
}

internal sealed record AccountSettings(PlantedBug Bug);

/// <summary>The parts of the project template, on streams that callers compete for: aggregate, handler, workflow and table.</summary>
internal static class AccountApplication
{
    public const string Group = "books";
    public const string Service = "accounts";

    public static bool BankAccepts(int amount) => amount % 3 != 0;

    public static string ConnectionTo(string file) => $"Data Source={file};Pooling=false";

    /// <returns>The connection string.</returns>
    public static string CreateDatabase(string file)
    {
        var connection = ConnectionTo(file);
        using var db = new AccountDb(new DbContextOptionsBuilder<AccountDb>().UseSqlite(connection).UseAggregateTables().Options);
        db.Database.EnsureCreated();
        return connection;
    }

    public static void AddAccounts(this IServiceCollection services, string connection, PlantedBug bug = PlantedBug.None)
    {
        // The shortest timeout lets more faults take an instance's work away.
        services.AddActorClusterService(Service, service => service.SilenceTimeout = TimeSpan.FromSeconds(10));
        services.AddAggregate<Account>().AddAggregate<MutableAccount>();
        services.AddConsumer<Bookkeeper>(Group, consumer =>
        {
            // A frozen instance loses its events within one fault, and no series of faults makes a dead letter.
            consumer.Group = new() { RedeliverAfterMs = 3000, SessionTimeoutMs = 3000, MaxAttempts = 1000, MaxBackoffMs = 1000 };
            consumer.Concurrency = 2;
        });
        services.AddWorkflows(tasks => tasks.AddOrchestrator<Payout>().AddActivity<AskBank>());
        services.AddDbContext<AccountDb>(db => db.UseSqlite(connection)).AddAggregateTables<AccountDb>();
        services.AddSingleton(new AccountSettings(bug)).AddSingleton<Teller>();
    }
}

internal sealed class AccountDb(DbContextOptions<AccountDb> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Account>();
}

/// <summary>Neither method recognizes a repeat, so each relies on its commit being applied once.</summary>
internal sealed class Bookkeeper(IActorCluster cluster, AccountSettings settings) : ITopicHandler<Withdrawn>, ITopicHandler<Received>
{
    public async Task HandleAsync(TopicEvent<Withdrawn> withdrawn, CancellationToken stop)
    {
        var order = new PayoutOrder(withdrawn.Data.Command, withdrawn.Key, -withdrawn.Data.Change);
        if (settings.Bug == PlantedBug.WorkflowOutsideHandlersCommit)
        {
            await cluster.CommitAsync(new AtomicCommit().StartWorkflow(nameof(Payout), order, $"{Guid.NewGuid()}"), stop);
            return;
        }

        withdrawn.Commit.StartWorkflow(nameof(Payout), order);
    }

    public Task HandleAsync(TopicEvent<Received> received, CancellationToken stop) =>
        received.Commit.UpdateAsync<Account>(received.Key, _ => [new Rewarded(received.Data.Command, 1)]);
}

internal sealed record PayoutOrder(string Command, string Account, int Amount);

/// <summary>A payment ends with an unchecked commit, and a refund is a decision. So the faults meet both kinds of step.</summary>
internal sealed class Payout : TaskOrchestrator<PayoutOrder, bool>
{
    public override async Task<bool> RunAsync(TaskOrchestrationContext context, PayoutOrder order)
    {
        if (!await context.CallActivityAsync<bool>(nameof(AskBank), order))
        {
            await context.UpdateAsync<Account>(order.Account, _ => [new Refunded(order.Command, order.Amount)]);
            return false;
        }

        var paid = new EventBatch(Account.Topic, [NewEvent.For(order.Account, new PaidOut(order.Command, 0))]) { IsUnchecked = true };
        await context.CommitAsync(new AtomicCommit().Publish(paid));
        return true;
    }
}

internal sealed class AskBank : TaskActivity<PayoutOrder, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, PayoutOrder order) =>
        Task.FromResult(AccountApplication.BankAccepts(order.Amount));
}
