using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>A service for orders, whose parts fail until a test removes their faults. Only one may run at a time.</summary>
internal static class FaultyShop
{
    public const string Receipt = "the mail server refuses the address";
    public const string Charge = "the bank's certificate has expired";
    public const string Row = "the item is not in the catalog";

    /// <summary>A payment of this total retries after an hour. Any other one fails with its first attempt.</summary>
    public const int PatientTotal = 1000;

    public static ConcurrentDictionary<string, bool> Faults { get; } = [];

    public static async Task<IHost> StartAsync(ServedNode node, params string[] faults)
    {
        Faults.Clear();
        Array.ForEach(faults, fault => Faults[fault] = true);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterService("shop");
        builder.Services.AddActorClusterClient(
            new ActorClusterClientOptions { Endpoints = node.Client, User = "root", Password = TestUsers.Password });
        builder.Services.AddConsumer<StartPayment>("payments");
        builder.Services.AddConsumer<SendReceipt>("receipts");
        builder.Services.AddWorkflows(tasks => tasks
            .AddOrchestratorFunc<Bill>("Payment", PayAsync)
            .AddActivityFunc(nameof(Charge), _ => FailIf(Charge)));
        builder.Services.AddDbContext<OrderDb>(db => db.UseSqlite($"Data Source={Path.Combine(node.Folder, "shop.db")};Pooling=false"));
        builder.Services.AddAggregateTables<OrderDb>();
        var shop = builder.Build();
        await using (var scope = shop.Services.CreateAsyncScope())
        {
            await scope.ServiceProvider.GetRequiredService<OrderDb>().Database.EnsureCreatedAsync();
        }

        await shop.Services.GetRequiredService<IActorCluster>().Topics.UpdateGroupAsync("orders", "receipts", new() { MaxAttempts = 1 });
        await shop.StartAsync();
        return shop;
    }

    public static Task PlaceAsync(this IHost shop, string id, int total) =>
        shop.Services.GetRequiredService<IActorCluster>().AppendUncheckedAsync("orders", id, null, [new OrderPlaced("lamp", total)]);

    private static void FailIf(string fault)
    {
        if (Faults.ContainsKey(fault))
        {
            throw new InvalidOperationException(fault);
        }
    }

    private static async Task PayAsync(TaskOrchestrationContext context, Bill bill)
    {
        var options = bill.Total == PatientTotal ? TaskOptions.FromRetryPolicy(new(int.MaxValue, TimeSpan.FromHours(1))) : null;
        await context.CallActivityAsync(nameof(Charge), input: null, options);
        await context.UpdateAsync<Order>(bill.OrderId, _ => [new OrderPaid()]);
    }

    [Topic("orders")]
    internal interface IOrderEvent;

    internal sealed record OrderPlaced(string Item, int Total) : IOrderEvent;

    internal sealed record OrderPaid : IOrderEvent;

    internal sealed record Bill(string OrderId, int Total);

    internal sealed record Order(string Id, string Status)
    {
        public static Order Create(OrderPlaced placed)
        {
            FailIf(Row);
            return new("", "placed");
        }

        public Order Apply(OrderPaid paid) => this with { Status = "paid" };
    }

    private sealed class StartPayment : ITopicHandler<OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<OrderPlaced> placed, CancellationToken stop)
        {
            placed.Commit.StartWorkflow("Payment", new Bill(placed.Key, placed.Data.Total));
            return Task.CompletedTask;
        }
    }

    private sealed class SendReceipt : ITopicHandler<OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<OrderPlaced> placed, CancellationToken stop)
        {
            FailIf(Receipt);
            return Task.CompletedTask;
        }
    }

    private sealed class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddActorClusterTables().AggregateTable<Order>();
    }
}
