extern alias Billing;

using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Billing::ActorCluster.Billing;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>
/// Three years of the example in src/examples/ActorCluster.Billing, on a test node. Invoice n of a new customer is issued on day
/// 14 + 30 (n − 1), and the bank sends each webhook twice.
/// </summary>
public sealed class BillingYearsTests
{
    private const decimal Basic = 9.90m;
    private const decimal Team = 49m;

    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    [Long]
    public Task The_books_are_exact_after_three_years_of_faults_and_a_deployment() => FaultMode.RunAsync(RunAsync, seeds: 4);

    private static async Task RunAsync(FaultMode faults)
    {
        await using var node = await ActorClusterTestHost.StartAsync(services => services.AddBilling().AddWebhooks().AddWorkflowClient());
        var accounts = node.Services.GetRequiredService<Accounts>();
        var began = node.Clock.Now;
        using var first = await DeployAsync(node, "1.0");

        await OnDayAsync(0, () => accounts.SubscribeAsync("early", Plan.Basic, Card.Instant, Day));
        await OnDayAsync(0, () => accounts.SubscribeAsync("slow", Plan.Basic, Card.Slow, Day));
        await OnDayAsync(0, () => accounts.SubscribeAsync("late", Plan.Basic, Card.Late, Day));
        await OnDayAsync(0, () => accounts.SubscribeAsync("shaky", Plan.Team, Card.Shaky, Day));
        await OnDayAsync(0, () => accounts.SubscribeAsync("trial", Plan.Team, Card.Instant, Day));
        await OnDayAsync(10, () => accounts.CancelAsync("trial"));
        await OnDayAsync(24, () => accounts.WaiveAsync("late/1", "sam"));   // the money comes two days later
        await OnDayAsync(50, () => accounts.CancelAsync("slow"));
        await OnDayAsync(60, () => accounts.SubscribeAsync("slow", Plan.Basic, Card.Slow, Day));   // before the month is over
        await OnDayAsync(166, () => accounts.WaiveAsync("shaky/6", "sam"));
        await OnDayAsync(300, () => accounts.ChangePlanAsync("early", Plan.Team));   // from invoice 11

        await node.Clock.AdvanceAsync(began + (380 * Day) - node.Clock.Now);
        using var second = await DeployAsync(node, "2.0");   // the month that waits for invoice 14 has begun
        await first.StopAsync();

        await OnDayAsync(400, () => accounts.CancelAsync("shaky"));   // suspended over invoice 12
        await OnDayAsync(940, () => accounts.SubscribeAsync("shaky", Plan.Basic, Card.Shaky, Day));   // its instance has expired
        await OnDayAsync(1000, () => accounts.CancelAsync("early"));   // closes on day 1004
        await OnDayAsync(1010, () => accounts.SubscribeAsync("early", Plan.Basic, Card.Instant, Day));   // its instance is replaced
        foreach (var customer in (string[])["early", "slow", "late", "shaky"])
        {
            await OnDayAsync(1085, () => accounts.CancelAsync(customer));
        }

        await node.Clock.AdvanceAsync(40 * Day);
        await CheckBooksAsync(node);
        await second.StopAsync();

        // People click twice.
        async Task OnDayAsync(int day, Func<Task> request)
        {
            await node.Clock.AdvanceAsync(TimeSpan.FromTicks(Math.Max(0, (began + (day * Day) - node.Clock.Now).Ticks)));
            await faults.RetryAsync(request);
            await faults.RetryAsync(request);
        }
    }

    private static async Task CheckBooksAsync(ActorClusterTestHost node)
    {
        Assert.Equal($"36 paid; {(13 * Basic) + (23 * Team)}; suspended 0 times", await SummaryAsync(node, "early"));
        Assert.Equal($"36 paid; {36 * Basic}; suspended 0 times", await SummaryAsync(node, "slow"));
        Assert.Equal($"1 waived, 35 paid; {36 * Basic}; suspended 36 times", await SummaryAsync(node, "late"));
        Assert.Equal($"15 paid, 1 waived, 1 writtenoff; {(10 * Team) + (5 * Basic)}; suspended 1 times", await SummaryAsync(node, "shaky"));
        Assert.Equal("; 0; suspended 0 times", await SummaryAsync(node, "trial"));

        var statements = await node.Cluster.Keys.ListAsync($"{SendStatement.Sent}slow/").Select(each => $"{each.Key}").ToListAsync();
        Assert.Equal(Enumerable.Range(15, 22).Select(number => $"{SendStatement.Sent}slow/{number}"), statements);
        var workflows = node.Services.GetRequiredService<DurableTaskClient>();
        Assert.All(await workflows.GetAllInstancesAsync().ToListAsync(), each => Assert.True(each.IsCompleted, each.InstanceId));
    }

    private static async Task<string> SummaryAsync(ActorClusterTestHost node, string customer)
    {
        var office = node.Services.GetRequiredService<Office>();
        Assert.Empty(await office.AuditAsync(customer));
        var invoices = await office.InvoicesOfAsync(customer);
        var statuses = invoices.CountBy(each => each.Status).Select(each => $"{each.Value} {each.Key}".ToLowerInvariant());
        var suspensions = await node.Cluster.Streams.ReadAsync("billing-subscriptions", customer)
            .CountAsync(each => each.Type == nameof(Suspended));
        return $"{string.Join(", ", statuses)}; {invoices.Sum(each => each.Received)}; suspended {suspensions} times";
    }

    private static async Task<IHost> DeployAsync(ActorClusterTestHost node, string version)
    {
        var workflows = node.Services.GetRequiredService<ClusterNode>().Replica.WorkflowService;
        var before = workflows.Sessions.Count;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(node.Services.GetRequiredService<TimeProvider>()).AddClusterApi(_ => (ActorClusterClient)node.Cluster);
        builder.Services.AddBilling().AddRenewals(version);
        var host = builder.Build();
        await Task.Run(() => host.StartAsync());
        await Eventually.HoldsAsync("its worker is connected", () => workflows.Sessions.Count > before);
        return host;
    }
}
