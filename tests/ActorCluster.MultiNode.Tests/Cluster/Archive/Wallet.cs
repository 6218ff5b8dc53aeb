using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Builder;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>
/// A web service with an embedded node. Its handler and its workflow credit accounts without a check of their own, so the balances
/// show each commit that was lost or applied twice.
/// </summary>
internal static class Wallet
{
    public const string Command = "wallet";

    public static async Task<int> RunAsync(string[] settings)
    {
        var builder = WebApplication.CreateBuilder(settings);
        builder.Services.AddActorCluster().AddActorClusterService("wallet");
        builder.Services.AddAggregate<Account>().AddConsumer<Cashier>("books").AddConsumer<Bookkeeper>("books");
        builder.Services.AddWorkflows(tasks => tasks.AddOrchestrator<Payout>().AddActivity<PayToBank>())
            .AddOrdinaryOutcome<PayoutDeclinedException>();

        var app = builder.Build();
        var account = app.MapGroup("/accounts/{owner}");
        account.MapGet("", async (string owner, IAggregateStore<Account> accounts) => (await accounts.LoadAsync(owner)).State ?? new());
        account.MapPost("/top-ups", (string owner, string id, uint amount, ITopicsClient topics) =>
            topics.PublishAsync(owner, new TopUp(id, owner, amount)));
        account.MapPost("/transfers/{to}", (string owner, string to, string id, uint amount, IAggregateStore<Account> accounts) =>
            accounts.UpdateAsync(owner, id, _ => [new Sent(to, amount)]));
        account.MapPost("/payouts/{iban}", (string owner, string iban, string id, uint amount, IAggregateStore<Account> accounts) =>
            accounts.UpdateAsync(owner, id, _ => [new Withdrawn(owner, iban, amount)]));
        app.MapActorCluster("/cluster").AllowAnonymous();
        app.MapHealthChecks("/health");
        await app.RunAsync();
        return Environment.ExitCode;
    }

    [Topic("top-ups")]
    internal sealed record TopUp(string Id, string Owner, uint Amount);

    [Topic("accounts")]
    internal interface IAccountEvent;

    internal sealed record Sent(string To, uint Amount) : IAccountEvent;
    internal sealed record Withdrawn(string Owner, string Iban, uint Amount) : IAccountEvent;
    internal sealed record Credited(uint Amount) : IAccountEvent;

    internal sealed class Account
    {
        public long Balance { get; private set; }

        public void Apply(Sent sent) => Balance -= sent.Amount;

        public void Apply(Withdrawn withdrawn) => Balance -= withdrawn.Amount;

        public void Apply(Credited credit) => Balance += credit.Amount;
    }

    internal sealed class Cashier : ITopicHandler<TopUp>
    {
        public Task HandleAsync(TopicEvent<TopUp> topUp, CancellationToken stop) =>
            topUp.Commit.UpdateAsync<Account>(topUp.Data.Owner, _ => [new Credited(topUp.Data.Amount)]);
    }

    internal sealed class Bookkeeper : ITopicHandler<Sent>, ITopicHandler<Withdrawn>
    {
        public Task HandleAsync(TopicEvent<Sent> sent, CancellationToken stop) =>
            sent.Commit.UpdateAsync<Account>(sent.Data.To, _ => [new Credited(sent.Data.Amount)]);

        public async Task HandleAsync(TopicEvent<Withdrawn> withdrawn, CancellationToken stop) =>
            withdrawn.Commit.StartWorkflow(nameof(Payout), withdrawn.Data);
    }

    /// <summary>Gives the money back if the bank declines.</summary>
    internal sealed class Payout : TaskOrchestrator<Withdrawn, bool>
    {
        public override Task<bool> RunAsync(TaskOrchestrationContext context, Withdrawn payout) =>
            context.WithCompensationAsync(async undo =>
            {
                undo.Add("refund", () => context.UpdateAsync<Account>(payout.Owner, _ => [new Credited(payout.Amount)]));
                var isPaid = await context.Activity<PayToBank>().CallAsync(payout);
                return isPaid ? true : throw new PayoutDeclinedException();
            });
    }

    internal sealed class PayToBank : TaskActivity<Withdrawn, bool>
    {
        public override Task<bool> RunAsync(TaskActivityContext context, Withdrawn payout) =>
            Task.FromResult(!payout.Iban.StartsWith("XX", StringComparison.Ordinal));
    }

    internal sealed class PayoutDeclinedException() : Exception("the bank has declined");
}
