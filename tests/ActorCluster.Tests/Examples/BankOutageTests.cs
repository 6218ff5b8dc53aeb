extern alias Template;

using System.Collections.Concurrent;
using ActorCluster.Breakers;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Services;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>The project template, with a bank that fails in several ways.</summary>
public sealed class BankOutageTests : IAsyncLifetime
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FaultyBank _bank = new();
    private readonly ConcurrentQueue<string> _invoices = [];
    private TaskOptions _retries = TaskOptions.FromRetryPolicy(new(int.MaxValue, Second));
    private ActorClusterTestHost _host = null!;
    private int _orders;

    private ClusterNode Node => _host.Services.GetRequiredService<ClusterNode>();

    private DurableTaskClient Workflows => _host.Services.GetRequiredService<DurableTaskClient>();

    private List<BreakerStatus> Breakers => [.. Node.Breakers.Status().Where(each => each.Dependency.StartsWith("activity:Charge@"))];

    public async Task InitializeAsync() => _host = await ActorClusterTestHost.StartAsync(services =>
    {
        AddOrders(services, _bank);
        services.AddWorkflows(tasks => tasks.AddOrchestratorFunc<bool>("CardOrInvoice", context => context.Activity<Template::Charge>()
            .CallOrFallBackAsync(new Template::Bill(context.InstanceId, 5), () => context.CallActivityAsync<bool>("Invoice"), _retries))
            .AddActivityFunc("Invoice", context =>
            {
                _invoices.Enqueue(context.InstanceId);
                return false;
            }));
    });

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Fact]
    public async Task An_outage_of_two_minutes_costs_under_100_calls_and_the_recovery_begins_with_one()
    {
        _bank.Respond = Down;
        for (var second = 0; second < 120; second++)
        {
            await PlaceAsync(Tier.Pick(2, 20));
            await _host.Clock.AdvanceAsync(Second);
        }

        Assert.InRange(_bank.Calls, 6, 99);

        ConcurrentQueue<(int InFlight, int Paid)> load = [];
        _bank.Respond = (_, stop) =>
        {
            load.Enqueue((_bank.InFlight, _bank.Charges.Count));
            return Task.Delay(20, stop);
        };
        await AllArePaidAsync();
        Assert.All(load, call => Assert.InRange(call.InFlight, 1, 10 + (call.Paid / 10)));
        Assert.Equal((1, 0), load.First());

        // After the probe, one call is let in. If that is a retry, an untried call may run beside it.
        Assert.True(load.ElementAt(1) is { InFlight: 1 or 2, Paid: > 0 }, $"the second call began at {load.ElementAt(1)}");
    }

    [Fact]
    public async Task Waiting_orders_write_nothing_and_name_the_circuit_with_its_last_error()
    {
        await OpenAsync();
        await PlaceAsync(50);
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(2));
        var before = Node.Replica.View.Machine.Applied.Index.Value;
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.InRange(Node.Replica.View.Machine.Applied.Index.Value - before, 1, 99);

        const string error = "System.Net.Http.HttpRequestException: 503";
        var name = Breakers.Single().Dependency;
        var listed = (await _host.Cluster.Breakers.ListAsync()).Breakers.Single(each => each.Name == name);
        var timeline = await ((ActorClusterClient)_host.Cluster).Calls.GetAsync($"/v1/workflows/payment-{_orders}/timeline", default);
        Assert.Equal(error, listed.Reason);
        Assert.Contains($"held by its open circuit; the last error: {error}", timeline.ToString());
        await WhenWarningsAreAsync($"55 calls of activity 'Charge' wait behind open circuits; the last error: {error}");
        Assert.Equal(ServiceState.Degraded, Node.Replica.ServiceBoard.All.Single().State);
    }

    [Fact]
    public async Task A_single_order_keeps_the_warning_between_its_attempts()
    {
        _bank.Respond = Down;
        await PlaceAsync(1);
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(5));
        var calls = _bank.Calls;
        await AdvanceUntilAsync("the next probe has failed", () => _bank.Calls > calls);

        // The node's own result may be from before the probe.
        var workflows = Node.Replica.WorkflowService;
        var health = new WorkflowHealth(workflows, new(workflows, () => new(), () => true), () => 1, TimeProvider.System);
        await health.PollAsync(default);

        Assert.StartsWith("1 call of activity 'Charge' waits behind open circuits", Assert.Single(health.Warnings()).Text);
    }

    [Fact]
    public async Task An_open_circuit_for_which_nothing_waits_raises_no_warning_in_an_idle_hour()
    {
        await OpenAsync();
        await Eventually.HoldsAsync("the calls are a warning", () => Node.Replica.Status().Warnings.Any(each => each.Contains("Charge")));
        await using var scope = _host.Services.CreateAsyncScope();
        foreach (var order in Enumerable.Range(1, _orders))
        {
            await scope.ServiceProvider.GetRequiredService<Template::OrderService>().CancelAsync($"{order}");
        }

        await _host.Clock.AdvanceAsync(TimeSpan.FromHours(1));

        await WhenWarningsAreAsync();
        Assert.Equal(BreakerState.Open, Breakers.Single().State);
        var service = Node.Replica.ServiceBoard.All.Single();
        Assert.Equal(ServiceState.Working, service.State);
        Assert.Equal(["open", null], service.Instances.Single().WorstCircuits.Select(each => each.Part.Cause));
    }

    [Fact]
    public async Task A_good_order_behind_25_bad_ones_is_paid_within_two_probes()
    {
        _bank.Respond = (key, stop) => int.Parse(key) <= 25 ? Down(key, stop) : Up(key, stop);
        while (_orders < 25)
        {
            await PlaceAsync(1);
            await _host.Clock.AdvanceAsync(Second);
        }

        var before = Breakers.Single().Openings;
        await PlaceAsync(1);
        await AdvanceUntilAsync("the good order is charged", () => !_bank.Charges.IsEmpty);

        Assert.InRange(Breakers.Single().Openings - before, 0, 1);
    }

    [Fact]
    public async Task A_bank_that_hangs_opens_the_breaker_and_a_probe_that_hangs_ends_at_its_timeout()
    {
        var canceled = 0;
        _host.Clock.BlockedAfter = Second / 2;
        _bank.Respond = (_, stop) =>
        {
            stop.Register(() => Interlocked.Increment(ref canceled));
            return Task.Delay(Timeout.Infinite, stop);
        };
        await PlaceAsync(10);
        await AdvanceUntilAsync("a probe hangs", () => Breakers is [{ State: BreakerState.HalfOpen }] && _bank.Calls > 10);
        Assert.Contains("gave no result within 10000 ms", Breakers.Single().Reason);

        _bank.Respond = Up;
        await AllArePaidAsync();
        await Eventually.HoldsAsync("each call that hung was canceled", () => canceled > 10 && _bank.InFlight == 0);
    }

    [Fact]
    public async Task A_bank_that_fails_above_20_calls_at_once_works_off_the_backlog()
    {
        await OpenAsync();
        await PlaceAsync(400);
        await _host.Clock.SettleAsync();
        var before = _bank.Calls;
        _bank.Respond = (key, stop) => _bank.InFlight > 20 ? Down(key, stop) : Task.Delay(200, stop);
        await AllArePaidAsync();
        Assert.InRange(_bank.Calls - before, _orders, _orders * 5 / 4);
    }

    [Fact]
    public async Task With_one_bad_instance_the_other_pays_every_order()
    {
        var wrongKey = new FaultyBank { Respond = (_, _) => throw new HttpRequestException("401") };
        using var bad = await new HostBuilder().ConfigureServices(services => AddOrders(services.AddSingleton(_host.Cluster), wrongKey))
            .StartAsync();
        await Eventually.HoldsAsync("both are connected", () => Breakers.Count == 2);
        _bank.Respond = (_, stop) => Task.Delay(50, stop);
        while (_orders < 100)
        {
            await PlaceAsync(10);
            await _host.Clock.SettleAsync();
        }

        await AllArePaidAsync();
        Assert.Equal([false, true], Breakers.Select(each => each.Openings > 0).Order());
        Assert.InRange(wrongKey.Calls, 5, 49);

        await bad.StopAsync();
        await Eventually.HoldsAsync("its breaker is gone", () => Breakers is [{ State: BreakerState.Closed }]);
    }

    [Fact]
    public async Task Orders_that_always_fail_do_not_starve_the_others()
    {
        _bank.Respond = (key, stop) => int.Parse(key) <= 8 ? Down(key, stop) : Up(key, stop);
        await PlaceAsync(8);
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.NotEqual(BreakerState.Closed, Breakers.Single().State);

        await PlaceAsync(1);
        await _host.Clock.AdvanceAsync(31 * Second);
        Assert.Single(_bank.Charges);

        var openings = Breakers.Single().Openings;
        for (var order = 2; order < 10; order++)
        {
            await PlaceAsync(1);
            await _host.Clock.SettleAsync();
            Assert.Equal(order, _bank.Charges.Count);
            await _host.Clock.AdvanceAsync(5 * Second);
        }

        Assert.Equal(openings, Breakers.Single().Openings);
    }

    [Fact]
    public async Task An_order_with_a_fallback_is_invoiced_or_charged_but_never_both()
    {
        ConcurrentDictionary<string, bool> tried = [];
        _bank.Respond = (key, stop) =>
        {
            tried[key] = true;
            return Down(key, stop);
        };
        List<string> ids = [.. Enumerable.Range(1, 30).Select(order => $"{order}")];
        foreach (var id in ids)
        {
            await Workflows.ScheduleNewOrchestrationInstanceAsync("CardOrInvoice", new StartOrchestrationOptions(id));
            await _host.Clock.AdvanceAsync(Second / 5);
        }

        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.NotEmpty(_invoices);
        Assert.Equal(ids.Except(tried.Keys).Order(), _invoices.Order());

        _bank.Respond = Up;
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(tried.Keys.Order(), _bank.Charges.Keys.Order());
        Assert.Equal(ids.Order(), _invoices.Concat(_bank.Charges.Keys).Order());
    }

    [Theory]
    [InlineData("none", 1, "503")]
    [InlineData("attempts", 3, "503")]
    [InlineData("timeout", 2, "503")]
    [InlineData("handler", 4, "503")]
    [InlineData("filter", 0, "use TaskOptions.FromRetryHandler")]
    public async Task A_call_with_a_fallback_follows_its_retry_options(string kind, int calls, string error)
    {
        var minute = TimeSpan.FromMinutes(1);
        _host.Clock.AllowsFailures = true;
        _bank.Respond = Down;
        _retries = kind switch
        {
            "none" => new(),
            "attempts" => TaskOptions.FromRetryPolicy(new(3, Second, backoffCoefficient: 2)),
            "timeout" => TaskOptions.FromRetryPolicy(new(9, minute, retryTimeout: minute)),
            "handler" => TaskOptions.FromRetryHandler(retry => retry.LastAttemptNumber < 4),
            _ => TaskOptions.FromRetryPolicy(new(3, Second) { HandleFailure = _ => false }),
        };
        var id = await Workflows.ScheduleNewOrchestrationInstanceAsync("CardOrInvoice");
        await _host.Clock.AdvanceAsync(5 * minute);

        Assert.Contains(error, (await Workflows.GetInstanceAsync(id, getInputsAndOutputs: true))!.FailureDetails!.ErrorMessage);
        Assert.Equal((calls, 0), (_bank.Calls, _invoices.Count));
    }

    [Fact]
    public async Task An_operator_isolates_and_resets_the_breaker_of_an_instance()
    {
        var name = Breakers.Single().Dependency;
        await _host.Cluster.Breakers.IsolateAsync(name);
        await _host.Clock.SettleAsync();
        await PlaceAsync(3);
        await _host.Clock.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(0, _bank.Calls);

        await _host.Cluster.Breakers.ResetAsync(name);
        await _host.Clock.SettleAsync();
        Assert.Equal(3, _bank.Charges.Count);
    }

    private static Task Up(string key, CancellationToken stop) => Task.CompletedTask;

    private static Task Down(string key, CancellationToken stop) => Task.FromException(new HttpRequestException("503"));

    private static void AddOrders(IServiceCollection services, Template::Bank bank)
    {
        Template::Registration.AddOrders(services);
        services.AddSingleton(bank);
    }

    private Task WhenWarningsAreAsync(params string[] expected) => Eventually.HoldsAsync(
        $"the warnings are [{string.Join(", ", expected)}]", () => Node.Replica.Warnings(withCauses: true).SequenceEqual(expected));

    private async Task OpenAsync()
    {
        _bank.Respond = Down;
        await PlaceAsync(5);
        await AdvanceUntilAsync("the breaker is open", () => Breakers is [{ State: BreakerState.Open }]);
    }

    private Task PlaceAsync(int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async _ =>
    {
        await using var scope = _host.Services.CreateAsyncScope();
        var id = $"{Interlocked.Increment(ref _orders)}";
        Assert.True(await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync(id, new("tea", 5)));
    }));

    private async Task AllArePaidAsync()
    {
        await AdvanceUntilAsync("all are charged", () => _bank.Charges.Count == _orders);
        await using var scope = _host.Services.CreateAsyncScope();
        var orders = scope.ServiceProvider.GetRequiredService<Template::OrderDb>().Orders;
        await Eventually.HoldsAsync("all are paid", () => orders.Count(each => each.Status == "paid") == _orders);
    }

    private async Task AdvanceUntilAsync(string what, Func<bool> holds)
    {
        for (var second = 0; !holds(); second++)
        {
            Assert.True(second < 120, $"two minutes have passed before {what}");
            await _host.Clock.AdvanceAsync(Second);
        }
    }

    private sealed class FaultyBank : Template::Bank
    {
        private int _calls;
        private int _inFlight;

        /// <summary>Runs before the charge. A delay in it is the bank's latency.</summary>
        public Func<string, CancellationToken, Task> Respond { get; set; } = Up;

        public int Calls => Volatile.Read(ref _calls);

        public int InFlight => Volatile.Read(ref _inFlight);

        public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            Interlocked.Increment(ref _calls);
            Interlocked.Increment(ref _inFlight);
            try
            {
                await Respond(idempotencyKey, stop);
                return await base.ChargeAsync(idempotencyKey, total, stop);
            }
            finally
            {
                Interlocked.Decrement(ref _inFlight);
            }
        }
    }
}
