using ActorCluster.Client;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using static Microsoft.DurableTask.Client.OrchestrationRuntimeStatus;

namespace ActorCluster.Billing;

/// <summary>Places sample orders, and compares the books with the records of the bank and the warehouse.</summary>
internal sealed class Office(IActorCluster cluster, DurableTaskClient workflows)
{
    private const string SoldOut = "piano";
    private const int InitialStock = 1000;

    private static readonly string[] Catalog = ["desk", "chair", "lamp", "shelf", "screen"];

    private readonly List<string> _faults = [];

    /// <summary>Every fourth card expires, and the last item of every fifth order is sold out.</summary>
    public async Task OrderAsync(int count, TimeSpan month)
    {
        foreach (var item in Catalog.Append(SoldOut))
        {
            await cluster.Keys.PutValueIfVersionAsync(Warehouse.Stock + item, item == SoldOut ? 0 : InitialStock, version: 0);
        }

        foreach (var number in Enumerable.Range(1, count))
        {
            string[] items = number % 5 == 0 ? [.. Catalog, SoldOut] : Catalog[..(1 + (number % 5))];
            var order = new Order(items, number % 4 == 0 ? Charge.ExpiringCard : "valid", month);
            var once = new StartOrchestrationOptions(IdOf(number))
                .WithDedupeStatuses(Pending, Running, Suspended, Completed, Failed, Terminated);
            await workflows.ScheduleNewOrchestrationInstanceAsync(nameof(Subscription), order, once);
        }
    }

    /// <returns>Whether the books add up.</returns>
    public async Task<bool> AuditAsync(int count)
    {
        var ended = await Task.WhenAll(Enumerable.Range(1, count)
            .Select(number => workflows.WaitForInstanceCompletionAsync(IdOf(number), getInputsAndOutputs: true)));
        var ledger = await cluster.Topics.ReadAsync(Subscription.Ledger).ToLookupAsync(each => each.Key, each => each.DataAs<Payment>()!);
        List<string> held = [];
        foreach (var subscription in ended)
        {
            held.AddRange(await AuditAsync(subscription, [.. ledger[subscription.InstanceId]]));
        }

        foreach (var item in Catalog)
        {
            var stock = (await cluster.Keys.GetAsync(Warehouse.Stock + item))?.ValueAs<int>();
            Check(stock + held.Count(each => each == item) == InitialStock, $"the stock of {item} is {stock}");
        }

        var payments = ledger.SelectMany(each => each).ToList();
        Console.WriteLine($"{payments.Count} charges of {payments.Sum(each => each.Amount)} in all, and {held.Count} items held");
        Console.WriteLine(_faults.Count == 0 ? "The books add up" : string.Join('\n', _faults));
        return _faults.Count == 0;
    }

    private static string IdOf(int number) => $"subscription-{number}";

    /// <returns>The items that the subscription holds.</returns>
    private async Task<string[]> AuditAsync(OrchestrationMetadata subscription, Payment[] booked)
    {
        var (id, isCompleted) = (subscription.InstanceId, subscription.RuntimeStatus == Completed);
        var charged = await cluster.Keys.ListAsync($"{Charge.Records}{id}/").Select(each => each.ValueAs<Payment>()).ToArrayAsync();
        var account = (await cluster.Keys.GetAsync(Subscription.Accounts + id))?.ValueAs<decimal>() ?? 0;
        var held = await cluster.Keys.ListAsync($"{Warehouse.Reservations}{id}/")
            .Where(each => each.ValueAs<bool>()).Select(each => $"{each.Key}".Split('/')[^1]).ToArrayAsync();

        Console.WriteLine($"{id}: {booked.Length} months paid; {subscription.FailureDetails?.ErrorMessage ?? "completed"}");
        Check(booked.SequenceEqual(charged), $"{id} has {booked.Length} ledger entries, which differ from the bank's {charged.Length}");
        Check(account == booked.Sum(each => each.Amount), $"the account of {id} shows {account}");
        Check(isCompleted == (booked.Length == Subscription.Months), $"{id} is {subscription.RuntimeStatus} after {booked.Length} months");
        Check(held.SequenceEqual(isCompleted ? subscription.ReadInputAs<Order>()!.Items.Order() : []), $"{id} holds {held.Length} items");
        return held;
    }

    private void Check(bool holds, string fault)
    {
        if (!holds)
        {
            _faults.Add(fault);
        }
    }
}
