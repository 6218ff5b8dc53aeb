using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;

namespace ActorCluster.Billing;

/// <summary>A month of a subscription. A demonstration has days that last a moment.</summary>
public sealed record Month(string Customer, DateTime Start, TimeSpan Day);

public sealed record Bill(string InvoiceId, int Number, decimal Amount, Card Card);

/// <summary>
/// Bills one month, and continues as new for the next. So its history stays short, and each month runs the newest code. It gets no
/// signals: payments, approvals and cancels change an aggregate, and the workflow waits for that state.
/// </summary>
public sealed class Renewal : TaskOrchestrator<Month, bool>
{
    private const int DaysOfMonth = 30;
    private const int Attempts = 3;
    private const int DaysPerAttempt = 3;

    private static readonly TaskOptions UntilAnswered = TaskOptions.FromRetryPolicy(
        new(int.MaxValue, TimeSpan.FromSeconds(1), backoffCoefficient: 2, maxRetryInterval: TimeSpan.FromMinutes(5)));

    public static string IdFor(string customer) => $"renewal-{customer}";

    public static decimal PriceOf(Plan plan) => plan == Plan.Team ? 49m : 9.90m;

    public override async Task<bool> RunAsync(TaskOrchestrationContext context, Month month)
    {
        await context.CreateTimer(month.Start, CancellationToken.None);   // the trial, or the month that was paid
        if (await context.CommitAsync("renew", commit => IssueAsync(commit, month.Customer)) is not { } bill)
        {
            return false;
        }

        if (!await CollectAsync(context, bill, month.Day) && !await SuspendAsync(context, bill, month.Customer))
        {
            return false;
        }

        if (context.CompareVersionTo("2.0") >= 0)
        {
            await context.Activity<SendStatement>().CallAsync(bill, UntilAnswered);
        }

        // The months of a long suspension are not billed.
        var next = month.Start + (DaysOfMonth * month.Day);
        context.ContinueAsNew(month with { Start = next > context.CurrentUtcDateTime ? next : context.CurrentUtcDateTime });
        return true;
    }

    /// <summary>Issues an invoice for the current plan. Returns null if it has closed a canceled subscription instead.</summary>
    private static async Task<Bill?> IssueAsync(AtomicCommit commit, string customer)
    {
        if (await commit.UpdateAsync<Subscription>(customer, Subscription.Renew) is not { Status: SubscriptionStatus.Active } renewed)
        {
            return null;
        }

        var bill = new Bill(Invoice.IdOf(customer, renewed.Invoices), renewed.Invoices, PriceOf(renewed.Plan), renewed.Card);
        await commit.UpdateAsync<Invoice>(bill.InvoiceId, _ => [new Issued(bill.Amount)]);
        return bill;
    }

    /// <summary>Dunning. It does not matter whether the bank's webhook comes before a wait, during one, or twice.</summary>
    private static async Task<bool> CollectAsync(TaskOrchestrationContext context, Bill bill, TimeSpan day)
    {
        for (var attempt = 1; attempt <= Attempts; attempt++)
        {
            await context.Activity<Charge>().CallAsync(new(bill, attempt, day), UntilAnswered);
            if (await context.WaitUntilAsync<Invoice>(bill.InvoiceId, Invoice.IsSettled, DaysPerAttempt * day))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Suspends the customer until the invoice is paid or waived. Returns false if the customer cancels instead.</summary>
    private static async Task<bool> SuspendAsync(TaskOrchestrationContext context, Bill bill, string customer)
    {
        while (true)
        {
            // A state may change again after its wait, so a decision has the last word.
            var status = await context.CommitAsync("review", commit => ReviewAsync(commit, customer, bill.InvoiceId));
            if (status != SubscriptionStatus.Suspended)
            {
                return status == SubscriptionStatus.Active;
            }

            await context.WaitForFirstSignalAsync(
                WorkflowSignal.When<Invoice>(bill.InvoiceId, Invoice.IsSettled),
                WorkflowSignal.When<Subscription>(customer, subscription => subscription is null or { IsCanceled: true }));
        }
    }

    private static async Task<SubscriptionStatus> ReviewAsync(AtomicCommit commit, string customer, string invoiceId)
    {
        var isOverdue = !Invoice.IsSettled(await commit.LoadAsync<Invoice>(invoiceId));
        var subscription = await commit.UpdateAsync<Subscription>(customer, current => Subscription.Review(current, isOverdue));
        var status = subscription?.Status ?? SubscriptionStatus.Closed;
        if (status == SubscriptionStatus.Closed)
        {
            await commit.UpdateAsync<Invoice>(invoiceId, Invoice.WriteOff);
        }

        return status;
    }
}

/// <summary>Stands in for a mail, which is a key here. Version 2.0 of the workflow has added this step.</summary>
public sealed class SendStatement(IKeysClient keys) : TaskActivity<Bill, bool>
{
    public const string Sent = "billing/statements/";

    public override async Task<bool> RunAsync(TaskActivityContext context, Bill bill)
    {
        await keys.PutValueAsync(Sent + bill.InvoiceId, bill.Amount, cancellationToken: context.GetCancellationToken());
        return true;
    }
}
