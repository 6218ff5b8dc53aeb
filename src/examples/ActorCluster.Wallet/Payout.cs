using ActorCluster.Workflows;
using Microsoft.DurableTask;

namespace ActorCluster.Wallet;

/// <summary>Sends withdrawn money to the bank, and gives it back if the bank declines.</summary>
internal sealed class Payout : TaskOrchestrator<Withdrawn, bool>
{
    /// <summary>A call that fails may have paid, so only the bank's answer ends the attempts.</summary>
    private static readonly TaskOptions UntilAnswered = TaskOptions.FromRetryPolicy(new(int.MaxValue, TimeSpan.FromMinutes(1)));

    public override Task<bool> RunAsync(TaskOrchestrationContext context, Withdrawn payout) => context.WithCompensationAsync(async undo =>
    {
        undo.Add("refund", () => context.UpdateAsync<Account>(payout.Owner, _ => [new Credited(payout.Amount)]));
        var isPaid = await context.CallActivityAsync<bool>(nameof(PayToBank), payout, UntilAnswered);
        return isPaid ? true : throw new PayoutDeclinedException();
    });
}

internal sealed class PayoutDeclinedException() : Exception("the bank has declined");

/// <summary>An activity may run twice, also after a restore. The request's ID tells the bank that both calls mean one payment.</summary>
internal class PayToBank(Bank bank) : TaskActivity<Withdrawn, bool>
{
    public override Task<bool> RunAsync(TaskActivityContext context, Withdrawn payout) =>
        bank.PayAsync(idempotencyKey: $"{payout.Owner}/{payout.Id}", payout.Iban, payout.Amount);
}
