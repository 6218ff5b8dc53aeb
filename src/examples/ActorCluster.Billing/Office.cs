using ActorCluster.Client;

namespace ActorCluster.Billing;

/// <summary>Compares the books with the bank's records.</summary>
public sealed class Office(IKeysClient keys, IAggregateStore<Subscription> subscriptions, IAggregateStore<Invoice> invoices)
{
    /// <summary>A customer's invoices, from the first.</summary>
    public async Task<List<Invoice>> InvoicesOfAsync(string customer)
    {
        var count = (await subscriptions.LoadAsync(customer)).State?.Invoices ?? 0;
        var loaded = await Task.WhenAll(Enumerable.Range(1, count).Select(number => invoices.LoadAsync(Invoice.IdOf(customer, number))));
        return [.. loaded.Select(each => each.State ?? throw new InvalidOperationException($"invoice {each.Key} is missing"))];
    }

    /// <summary>What is wrong in the books of a closed subscription whose webhooks have all arrived.</summary>
    public async Task<List<string>> AuditAsync(string customer)
    {
        var collected = await keys.ListAsync($"{Bank.Records}{customer}/")
            .ToDictionaryAsync(each => $"{each.Key}"[Bank.Records.Length..], each => each.ValueAs<decimal>());
        List<string> faults = [];
        foreach (var (place, invoice) in (await InvoicesOfAsync(customer)).Index())
        {
            var id = Invoice.IdOf(customer, place + 1);
            collected.Remove(id, out var amount);
            if (invoice.Status == InvoiceStatus.Open || invoice.Received != amount)
            {
                faults.Add($"invoice {id} is {invoice.Status} with {invoice.Received}, and the bank has collected {amount}");
            }
        }

        return [.. faults, .. collected.Keys.Select(id => $"the bank has collected {id}, which is no invoice")];
    }
}
