using ActorCluster.Client;
using ActorCluster.Workflows;

namespace ActorCluster.Billing;

/// <summary>What the endpoints for customers, approvers and the bank would call. Each call is safe to repeat.</summary>
public sealed class Accounts(
    IActorCluster cluster, IAggregateStore<Subscription> subscriptions, IAggregateStore<Invoice> invoices, TimeProvider time)
{
    private const int TrialDays = 14;

    /// <summary>Begins a subscription, with a trial for a new customer. It takes back a cancel whose month is not over.</summary>
    /// <exception cref="ActorClusterException">A conflict: the subscription has just closed, and its workflow is about to end.</exception>
    public Task SubscribeAsync(string customer, Plan plan, Card card, TimeSpan day) => cluster.CommitAsync(async commit =>
    {
        var before = await commit.LoadAsync<Subscription>(customer);
        await commit.UpdateAsync<Subscription>(customer, current => Subscription.Subscribe(current, plan, card));
        if (before is null or { Status: SubscriptionStatus.Closed })
        {
            var start = time.GetUtcNow().UtcDateTime + (before is null ? TrialDays * day : TimeSpan.Zero);
            commit.Workflow<Renewal>().StartAnew(new(customer, start, day), Renewal.IdFor(customer));
        }
    });

    /// <summary>The next invoice has the new price.</summary>
    public Task ChangePlanAsync(string customer, Plan plan) =>
        subscriptions.UpdateAsync(customer, current => Subscription.ChangePlan(current, plan));

    public Task CancelAsync(string customer) => subscriptions.UpdateAsync(customer, Subscription.Cancel);

    public Task WaiveAsync(string invoiceId, string approverId) =>
        invoices.UpdateAsync(invoiceId, invoice => Invoice.Waive(invoice, approverId));

    /// <summary>The bank's webhook. It needs no running workflow, and books each payment once.</summary>
    public Task RecordPaymentAsync(string invoiceId, PaymentReceived payment) =>
        invoices.UpdateAsync(invoiceId, requestId: payment.PaymentId, invoice => Invoice.Receive(invoice, payment));
}
