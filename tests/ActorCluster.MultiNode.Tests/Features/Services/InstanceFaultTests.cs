using System.Diagnostics;
using ActorCluster.MultiNode.Tests.Services.Shop;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>Two processes of the template's service, under each <see cref="InstanceFault"/> and a bank's faults.</summary>
[Long]
public sealed class InstanceFaultTests(ShopDeployment shop, ITestOutputHelper output) : IClassFixture<ShopDeployment>, IDisposable
{
    private const string ProblemAlert = "InstanceHasProblem";
    private const string SilenceAlert = "InstanceSilent";
    private const string DownAlert = "NoWorkingInstance";
    private const int OrdersPerBurst = 8;

    private static readonly TimeSpan Promised = TimeSpan.FromMinutes(1);

    private readonly string _prefix = $"{Guid.NewGuid():N}";
    private readonly List<string> _orders = [];

    private static TimeSpan Alerted => Prometheus.Promised;

    public static TheoryData<string> Faults => [.. InstanceFault.All.Select(fault => fault.Name)];

    public void Dispose() => Array.ForEach(shop.Instances, instance => output.WriteLine(instance.Log));

    /// <summary>The fault strikes the table's owner, inside its transaction and while it holds payments.</summary>
    [TheoryNeeding("postgres", "pgbouncer", "prometheus")]
    [MemberData(nameof(Faults))]
    public async Task A_warning_names_the_instance_until_its_fault_ends_and_each_order_is_paid_once(string name)
    {
        var fault = InstanceFault.All.Single(each => each.Name == name);
        await shop.WhenHealthyAsync();
        var (victim, held) = await BeginInTransactionAsync(fault);
        try
        {
            await CheckDuringAsync(fault, victim, held);
        }
        finally
        {
            await fault.EndAsync(shop, victim);
            await victim.ReleasePaymentsAsync();
        }

        await WhenRecoveredAsync();

        // The results of the payments that the instance held come late, and must change nothing.
        await Eventually.HoldsAsync("the bank has responded", async () => await victim.ListHeldPaymentsAsync() is []);
        await PlaceAsync(victim, "after");
        await WhenPaidAsync(victim, [.. _orders]);
        await Assert.AllAsync(_orders, async order => Assert.Equal(
            ["OrderPlaced", "OrderPaid"], await shop.Root.Streams.ReadAsync("orders", order).Select(each => each.Type).ToListAsync()));
    }

    [TheoryNeeding("postgres", "pgbouncer", "prometheus")]
    [InlineData(BankState.Down, "System.Net.Http.HttpRequestException", "503 from the bank")]
    [InlineData(BankState.Hanging, "System.TimeoutException", "gave no result within 10000 ms")]
    public async Task One_warning_counts_the_payments_that_wait_for_the_bank_until_it_is_back(BankState fault, string type, string error)
    {
        const string Held = "24 calls of activity 'Charge' wait behind open circuits; the last error: ";
        await shop.WhenHealthyAsync();
        await Task.WhenAll(shop.Instances.Select(instance => instance.SetBankAsync(fault)));
        try
        {
            var clock = Stopwatch.StartNew();
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => PlaceAsync(shop.Instances[0], "waiting")));
            var alert = shop.Prometheus.WhenFiringAsync("CallsHeld");
            await Task.WhenAll(
                TimeAsync("the warning", clock, shop.WhenWarnedAsync($"^{Held}{type}: ")), TimeAsync("the alert", clock, alert, Alerted));

            Assert.EndsWith($"calls of Charge wait behind open circuits. The last error: {type}", await alert);
            Assert.Contains(error, Assert.Single(await shop.Root.ReadOverviewAsync()));
            var service = Assert.Single(await shop.Root.ListServicesAsync());
            Assert.Equal("degraded", service.State);
            Assert.Contains(error, Assert.Single(service.Warnings));
        }
        finally
        {
            await Task.WhenAll(shop.Instances.Select(instance => instance.SetBankAsync(BankState.Up)));
        }

        await WhenRecoveredAsync();
        await WhenPaidAsync(shop.Instances[0], [.. _orders]);
    }

    [FactNeeding("postgres", "pgbouncer", "prometheus")]
    public async Task A_service_with_fewer_instances_than_it_has_declared_alerts_until_one_starts()
    {
        await shop.WhenHealthyAsync();
        await shop.Instances[1].KillAsync();

        await TimeAsync("the alert", Stopwatch.StartNew(), shop.Prometheus.WhenFiringAsync("TooFewInstances"), Alerted);
        await shop.WhenWarnedAsync($"^instance {shop.Instances[1].Id} .* is silent.* has 1 working instance, and needs 2$");

        await WhenRecoveredAsync();
    }

    [FactNeeding("postgres", "pgbouncer", "prometheus")]
    public async Task A_service_without_an_instance_is_a_warning_through_a_restart_of_the_node_until_it_is_retired()
    {
        const string Down = "service 'orders' has no working instance";
        await shop.WhenHealthyAsync();
        await Task.WhenAll(shop.Instances.Select(instance => instance.KillAsync()));
        await TimeAsync("the warning", Stopwatch.StartNew(), shop.WhenWarnedAsync(Down));

        await shop.Node.StopAsync();
        await shop.Prometheus.WhenEndedAsync(DownAlert);
        await shop.Node.StartAsync();
        await shop.Node.Node.WhenServing.WaitAsync(ServedNode.Patience);

        var sinceRestart = Stopwatch.StartNew();
        await TimeAsync("the warning after the restart", sinceRestart, shop.WhenWarnedAsync(Down));
        var alert = shop.Prometheus.WhenFiringAsync(DownAlert);
        await TimeAsync("the alert after the restart", sinceRestart, alert, Alerted);
        Assert.Contains("Service orders has no working instance", await alert);

        var password = Path.Combine(shop.Node.Folder, "password");
        await File.WriteAllTextAsync(password, ShopInstance.Password);
        var retired = await shop.Node.RunAsync("service", "retire", "orders", "--user", "root", "--password-file", password);
        Assert.True(retired.ExitCode == 0, $"{retired}");
        await shop.Prometheus.WhenEndedAsync(DownAlert);
        Assert.DoesNotContain(await shop.ReadWarningsAsync(), warning => warning.Contains("service 'orders'"));
        Assert.Empty(await shop.Root.ListServicesAsync());
    }

    [FactNeeding("postgres", "pgbouncer", "prometheus")]
    public async Task Prometheus_evaluates_each_alert_of_the_manual_under_a_name_of_its_own()
    {
        await shop.WhenHealthyAsync();
        await Eventually.HoldsAsync("each rule is evaluated", async () =>
            (await shop.Prometheus.ReadRulesAsync()).TrueForAll(rule => rule.Health != "unknown"));

        var rules = await shop.Prometheus.ReadRulesAsync();

        Assert.Contains((ProblemAlert, "ok"), rules);
        Assert.All(rules, rule => Assert.Equal((rule.Name, "ok"), rule));
        Assert.Distinct(rules.Select(rule => rule.Name));
    }

    private static Task WhenPaidAsync(ShopInstance instance, string[] orders) =>
        Eventually.HoldsAsync($"instance {instance.Name} shows {orders.Length} orders as paid", () => instance.ShowsPaidAsync(orders));

    /// <returns>The instance that has the fault, and the orders whose payments it holds.</returns>
    private async Task<(ShopInstance Victim, string[] Held)> BeginInTransactionAsync(InstanceFault fault)
    {
        await WhenPaidAsync(shop.Instances[0], await PlaceAsync(shop.Instances[0], "before"));
        using var table = new TableLock(shop.Database);
        await PlaceAsync(shop.Instances[0], "blocked");
        var owner = await table.WhenBlockingAsync();
        var victim = shop.Instances.Single(instance => instance.Name == owner);
        await victim.HoldPaymentsAsync($"{_prefix}-held");
        var held = await Eventually.GetAsync("the instance holds payments", async () =>
        {
            await PlaceAsync(victim, "held");
            return await victim.ListHeldPaymentsAsync() is [_, ..] orders ? orders : null;
        });
        await fault.BeginAsync(shop, victim);
        return (victim, held);
    }

    private async Task CheckDuringAsync(InstanceFault fault, ShopInstance victim, string[] held)
    {
        var clock = Stopwatch.StartNew();
        var other = shop.Instances.Single(instance => instance != victim);
        await (fault.LeavesTransactionOpen ? WhenIdleInTransactionAsync(victim) : Task.CompletedTask);
        await (fault.KeepsPayments ? victim.ReleasePaymentsAsync() : Task.CompletedTask);
        await PlaceAsync(other, "during");
        var alert = fault.AlertCause is { } cause
            ? shop.Prometheus.WhenFiringAsync(ProblemAlert, saying: $"Instance {victim.Id} has a problem ({cause})")
            : shop.Prometheus.WhenFiringAsync(SilenceAlert, saying: $"Instance {victim.Id} of orders is silent");
        await Task.WhenAll(
            TimeAsync("the alert", clock, alert, Alerted),
            TimeAsync("the warning", clock, shop.WhenWarnedAsync($"instance {victim.Id} of service 'orders' {fault.Warning}")),
            WhenContinuedAsync(fault.Continued, other, held, clock));
        output.WriteLine($"the overview: {string.Join(" | ", await shop.Root.ReadOverviewAsync())}");

        var service = Assert.Single(await shop.Root.ListServicesAsync());
        Assert.Contains(service.Instances, instance => instance.Id == other.Id && instance.State is "working" or "degraded");
        if (fault.Detail is { } detail)
        {
            Assert.Contains(service.Warnings, warning => warning.Contains(victim.Id) && warning.Contains(detail));
        }
    }

    private async Task WhenContinuedAsync(ContinuedWork work, ShopInstance other, string[] held, Stopwatch clock)
    {
        if (work == ContinuedWork.All)
        {
            await TimeAsync("the other instance answers queries", clock, WhenPaidAsync(other, []));
            await TimeAsync("the held payments end", clock, WhenPaidAsync(other, held));
            await TimeAsync("all orders are paid", clock, WhenPaidAsync(other, [.. _orders]));
        }
    }

    /// <summary>A circuit may stay open, because no call comes to probe it.</summary>
    private async Task WhenRecoveredAsync()
    {
        var clock = Stopwatch.StartNew();
        await TimeAsync("the warnings end", clock, shop.WhenHealthyAsync(), Alerted);
        await TimeAsync("the alerts end", clock, shop.Prometheus.WhenEndedAsync(), Alerted);
    }

    /// <summary>Shows that the fault has left row locks behind, which would block a takeover.</summary>
    private Task WhenIdleInTransactionAsync(ShopInstance instance)
    {
        var sql = $"""
            SELECT pid FROM pg_stat_activity
            WHERE state = 'idle in transaction' AND backend_xid IS NOT NULL AND application_name = '{instance.Name}'
            """;
        return Eventually.HoldsAsync("the table's transaction stays open", () => PostgresServer.Query(shop.Database, sql) is not null);
    }

    private async Task<string[]> PlaceAsync(ShopInstance instance, string kind)
    {
        string[] orders = [.. Enumerable.Range(_orders.Count, OrdersPerBurst).Select(number => $"{_prefix}-{kind}-{number}")];
        _orders.AddRange(orders);
        await Task.WhenAll(orders.Select(instance.PlaceAsync));
        return orders;
    }

    private async Task TimeAsync(string what, Stopwatch clock, Task awaited, TimeSpan? limit = null)
    {
        await awaited;
        var elapsed = clock.Elapsed;
        output.WriteLine($"after {elapsed.TotalSeconds:0.0} s: {what}");
        Assert.True(elapsed < (limit ?? Promised), $"{what} took {elapsed.TotalSeconds:0} s");
    }
}
