using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.MultiNode.Tests.Services.TwoServices;

/// <summary>Charges the orders of the <see cref="Storefront"/> to prepaid accounts.</summary>
internal static class Ledger
{
    public const string Command = "ledger";

    public static Task<int> RunAsync(string endpoints) => TenantService.RunAsync<Account, Billing>(Command, endpoints, routes =>
    {
        routes.MapPost("/accounts/{customer}/deposits/{id}", (string customer, string id, long amount, IAggregateStore<Account> accounts) =>
            accounts.UpdateAsync(customer, requestId: id, _ => [new Deposited(amount)]));
        routes.MapGet("/accounts", async (TenantDb<Account> db, DbProjections<TenantDb<Account>> tables, CancellationToken stop) =>
        {
            await tables.WaitAsync<Account>(stop);
            return await db.Rows.OrderBy(account => account.Id).ToListAsync(stop);
        });
    });

    [Topic("accounts")]
    internal interface IAccountEvent;

    internal sealed record Deposited(long Amount) : IAccountEvent;
    internal sealed record Charged(string OrderId, long Amount) : IAccountEvent;
    internal sealed record ChargeDeclined(string OrderId, long Amount) : IAccountEvent;

    /// <summary>A copy of one of the storefront's events.</summary>
    [Topic("orders")]
    internal sealed record OrderPlaced(string Customer, long Total);

    internal sealed class Account
    {
        public string Id { get; private set; } = "";

        public long Balance { get; private set; }

        public long Spent { get; private set; }

        public int Declined { get; private set; }

        public void Apply(Deposited deposit) => Balance += deposit.Amount;

        public void Apply(ChargeDeclined declined) => Declined++;

        public void Apply(Charged charge)
        {
            Balance -= charge.Amount;
            Spent += charge.Amount;
        }
    }

    /// <summary>Is not idempotent, so the books show a commit that was applied twice.</summary>
    internal sealed class Billing : ITopicHandler<OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<OrderPlaced> order, CancellationToken stop)
        {
            var (customer, total) = order.Data;
            return order.Commit.UpdateAsync<Account>(customer, account =>
                [account?.Balance >= total ? new Charged(order.Key, total) : new ChargeDeclined(order.Key, total)]);
        }
    }
}
