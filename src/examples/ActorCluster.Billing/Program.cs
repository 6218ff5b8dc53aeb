// Start a cluster with `actorcluster up`, and then this program once for each command. Kill workers and nodes in between as you like.
//   work                  runs a worker; start as many as you want
//   subscribe 12          subscribes customer-1 to customer-12, or brings them back; a month lasts about a second
//   upgrade customer-1    changes the plan
//   cancel customer-2     ends the subscription after its paid month
//   waive customer-3/6    approves that an invoice is not paid: the cards of customers 3, 7, 11 and so on decline each sixth
//   audit 12              cancels all, waits for their end, and checks the books
// Add --Endpoints=HOST:PORT,… for another cluster, and --Day=00:00:01 for slower days.
using ActorCluster.Billing;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;

var builder = Host.CreateApplicationBuilder([.. args.Where(each => each.StartsWith("--", StringComparison.Ordinal))]);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddActorClusterClient(builder.Configuration["Endpoints"] ?? "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379");
if (args is ["work", ..])
{
    builder.Services.AddBilling().AddWebhooks().AddRenewals(version: "2.0");
    await builder.Build().RunAsync();
    return 0;
}

builder.Services.AddAccounts().AddWorkflowClient();
using var host = builder.Build();
var accounts = host.Services.GetRequiredService<Accounts>();
switch (args)
{
    case ["subscribe", var number, ..] when int.TryParse(number, out var count):
        var day = builder.Configuration.GetValue("Day", TimeSpan.FromMilliseconds(30));
        Card[] cards = [Card.Instant, Card.Slow, Card.Shaky, Card.Late];
        await Task.WhenAll(Customers(count).Select((id, place) => accounts.SubscribeAsync(id, Plan.Basic, cards[place % 4], day)));
        return 0;
    case ["upgrade", var customer, ..]:
        await accounts.ChangePlanAsync(customer, Plan.Team);
        return 0;
    case ["cancel", var customer, ..]:
        await accounts.CancelAsync(customer);
        return 0;
    case ["waive", var invoice, ..]:
        await accounts.WaiveAsync(invoice, approverId: "approver-1");
        return 0;
    case ["audit", var number, ..] when int.TryParse(number, out var count):
        return await AuditAsync(Customers(count)) ? 0 : 1;
    default:
        Console.Error.WriteLine("Usage: work | subscribe COUNT | upgrade CUSTOMER | cancel CUSTOMER | waive INVOICE | audit COUNT");
        return 2;
}

static List<string> Customers(int count) => [.. Enumerable.Range(1, count).Select(number => $"customer-{number}")];

async Task<bool> AuditAsync(List<string> customers)
{
    var workflows = host.Services.GetRequiredService<DurableTaskClient>();
    await Task.WhenAll(customers.Select(accounts.CancelAsync));
    await Task.WhenAll(customers.Select(customer => workflows.WaitForInstanceCompletionAsync(Renewal.IdFor(customer))));
    await AwaitWebhooksAsync(host.Services.GetRequiredService<ITopicsClient>());

    var office = host.Services.GetRequiredService<Office>();
    List<string> faults = [];
    foreach (var customer in customers)
    {
        var invoices = await office.InvoicesOfAsync(customer);
        Console.WriteLine($"{customer}: {invoices.Count} invoices, {invoices.Sum(each => each.Received)} received");
        faults.AddRange(await office.AuditAsync(customer));
    }

    Console.WriteLine(faults.Count == 0 ? "The books add up" : string.Join('\n', faults));
    return faults.Count == 0;
}

static async Task AwaitWebhooksAsync(ITopicsClient topics)
{
    while (await topics.GetAsync("billing-bank") is { Delayed: > 0 }
        || await topics.GetGroupAsync("billing-bank", "webhooks") is { Lag: > 0 })
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100));
    }
}
