using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Workflows;
using ActorCluster.Workflows;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Formats.EarlierApplicationTests;
using static ActorCluster.MultiNode.Tests.Formats.RecordedDb;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The tables, contract, request IDs and waiting workflows of 0.12.0: see record-shop in ActorCluster.Tests/Formats.</summary>
public sealed class EarlierShopTests : IAsyncLifetime
{
    private static readonly string[] Places = ["log", "snapshot"];

    private static readonly Dictionary<string, string> OutputOfWait = new()
    {
        ["activity"] = "ship",
        ["limit"] = "print",
        ["queue"] = "print",
        ["retry"] = "mail",
        ["circuit"] = "charge",
        ["timer"] = "fired",
        ["signal"] = "ann",
        ["deadline"] = "ann",
        ["state"] = "balance 13",
        ["race"] = "balance 13",
        ["child"] = "ann",
        ["locking"] = "count 1",
        ["lock"] = "count 2",
        ["resume"] = "ann",
    };

    private readonly RecordedProduction _recorded = new("shop");
    private readonly ConcurrentQueue<string> _activities = [];

    public Task InitializeAsync() => _recorded.UnpackAsync(recording: 14);

    public Task DisposeAsync() => _recorded.DisposeAsync().AsTask();

    [Theory]
    [InlineData(Origin.Folder)]
    [InlineData(Origin.Backup)]
    [InlineData(Origin.Archive)]
    public async Task Each_wait_ends_no_request_is_applied_twice_and_the_tables_go_on(Origin origin)
    {
        await _recorded.OpenAsync(origin, lastInstance: "log-cleanup", after: TimeSpan.FromHours(2));
        using var host = Build(services => RecordedShop.AddTo(services, _recorded.PathOf("shop.db"), RunActivityAsync));
        var cluster = host.Services.GetRequiredService<IActorCluster>();
        await _recorded.ReleaseLocksAsync();
        await host.StartAsync();

        foreach (var place in Places)
        {
            await RepeatRequestsAsync(cluster, place);
            await EndWaitsAsync(host.Services, place);
        }

        Assert.Equal(["log-cleanup", "snapshot-cleanup"], InstancesThatRan("refund"));
        await AssertTablesAsync(host.Services);
        await host.StopAsync();
    }

    [Fact]
    public async Task The_contract_refuses_a_build_that_changes_a_stored_event()
    {
        await _recorded.OpenAsync(Origin.Folder, lastInstance: "log-cleanup", after: TimeSpan.FromMinutes(5));
        using var host = Build(services => services.AddActorClusterService(RecordedShop.Name).AddEvents<Changed.Deposited>());

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("amount", refusal.Message, StringComparison.OrdinalIgnoreCase);
    }

    private static async Task RepeatRequestsAsync(IActorCluster cluster, string place)
    {
        var accounts = cluster.Streams.Of<Account>();
        await accounts.UpdateAsync(place, "update", _ => [new Deposited(5)]);
        await cluster.CommitAsync($"commit-{place}", commit => commit.UpdateAsync<Account>(place, _ => [new Deposited(7)]));
        var account = (await accounts.LoadAsync(place)).State!;
        Assert.Equal([5, 7], account.Deposits);
    }

    private static async Task EndWaitsAsync(IServiceProvider services, string place)
    {
        var workflows = services.GetRequiredService<DurableTaskClient>();
        var accounts = services.GetRequiredService<IActorCluster>().Streams.Of<Account>();
        await workflows.ResumeInstanceAsync($"{place}-resume");
        foreach (var wait in new[] { "signal", "deadline", "child-signal", "locking", "resume" })
        {
            await workflows.RaiseEventAsync($"{place}-{wait}", RecordedShop.Approved, "ann");
        }

        // The state passes again at once.
        foreach (var wait in new[] { "state", "race" })
        {
            await accounts.UpdateAsync($"{place}-{wait}", _ => [new Deposited(10), new Deposited(-10)]);
        }

        foreach (var wait in RecordedShop.Waits.Except(["cleanup"]))
        {
            Assert.Equal(OutputOfWait[wait], await workflows.OutputOfAsync<string>($"{place}-{wait}"));
        }

        var canceled = await workflows.WaitForInstanceCompletionAsync($"{place}-cleanup");
        Assert.Equal(OrchestrationRuntimeStatus.Terminated, canceled.RuntimeStatus);
    }

    /// <summary>Each deposit is once in the aggregate's table, in the projection, and behind the inbox.</summary>
    private static async Task AssertTablesAsync(IServiceProvider services)
    {
        var db = services.GetRequiredService<RecordedDb>();
        await services.GetRequiredService<DbProjections<RecordedDb>>().WaitAsync<Account>(AcceptedRows.None);
        var expected = Places.SelectMany(DepositsIn).ToDictionary();
        var rows = await db.Accounts.AsNoTracking().ToDictionaryAsync(account => account.Id, account => account.Deposits);
        Assert.Equal(expected, rows);

        int[] amounts = [.. expected.Values.SelectMany(deposits => deposits).Order()];
        await Eventually.HoldsAsync("the projection and the handler have caught up", async () =>
            await db.Lines.CountAsync() >= amounts.Length && await db.Receipts.CountAsync() >= amounts.Length);
        Assert.Equal(amounts, db.Lines.Select(line => line.Amount).Order());
        Assert.Equal(amounts, db.Receipts.Select(receipt => receipt.Amount).Order());
    }

    private static IEnumerable<(string Account, int[] Deposits)> DepositsIn(string place)
    {
        yield return (place, [5, 7]);
        foreach (var wait in RecordedShop.Waits.Append("child-signal"))
        {
            int[] deposits = wait switch
            {
                "cleanup" => [1],
                "state" or "race" => [1, 2, 10, -10, 100],
                _ => [1, 100],
            };
            yield return ($"{place}-{wait}", deposits);
        }
    }

    private Task RunActivityAsync(string instanceId, string name)
    {
        _activities.Enqueue($"{name} {instanceId}");
        return Task.CompletedTask;
    }

    private IEnumerable<string> InstancesThatRan(string activity) =>
        _activities.Select(line => line.Split(' ')).Where(run => run[0] == activity).Select(run => run[1]).Distinct().Order();

    private IHost Build(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(_recorded.ClientOptions);
        register(builder.Services);
        return builder.Build();
    }

    private static class Changed
    {
        [Topic("accounts")]
        internal sealed record Deposited(string Amount);
    }
}
