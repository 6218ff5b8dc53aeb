using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>The example in src/examples/ActorCluster.Billing, with three nodes and two workers in processes of their own.</summary>
[Long]
public sealed class BillingTests : IAsyncLifetime
{
    /// <summary>Of twelve orders, seven are paid for 24 months and three for 16. Two are sold out.</summary>
    private const int Charges = (7 * 24) + (3 * 16);

    /// <summary>Three charges are declined. 45 items are asked for, and all but 21 are released.</summary>
    private const int Activities = Charges + 3 + 45 + (45 - 21);

    private readonly List<Process> _workers = [];

    /// <summary>The workers print a line each time that an activity begins.</summary>
    private readonly ConcurrentQueue<string> _printed = [];
    private LocalCluster _cluster = null!;

    private string Endpoints => string.Join(',', _cluster.Nodes.Select(node => node.Client));

    public async Task InitializeAsync() => _cluster = await LocalCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await KillWorkersAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_books_add_up_after_the_workers_the_leader_and_the_whole_cluster_are_killed()
    {
        using var client = new ActorClusterClient(Endpoints, retryFor: ServedNode.Patience);
        await OrderAsync("00:00:00.7");
        StartWorkers();

        await AfterChargesAsync(client, 15);
        await KillWorkersAsync();
        StartWorkers();
        await AfterChargesAsync(client, 45);
        var leader = await _cluster.LeaderAsync();
        var booked = (await client.Topics.GetAsync("billing-ledger"))!.LastOffset;
        await LocalCluster.KillAsync(leader);
        await AfterChargesAsync(client, booked + 30);
        await Eventually.HoldsAsync("it has a new process", () => _cluster.Nodes.All(node => node.Pid != 0 && node.Pid != leader.Pid));
        await Task.WhenAll(_cluster.Nodes.Select(LocalCluster.KillAsync));
        var killedAt = DateTimeOffset.UtcNow;

        await AuditAsync(client);
        Assert.True(await client.Topics.ReadAsync("billing-ledger").AnyAsync(each => each.At > killedAt), "the last kill came too late");
    }

    [Fact]
    public async Task The_books_add_up_through_a_bad_deployment_and_its_rollback()
    {
        using var client = new ActorClusterClient(Endpoints, retryFor: ServedNode.Patience);
        await OrderAsync("00:00:00.5");
        StartWorkers();
        await AfterChargesAsync(client, 30);

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorClusterClient(Endpoints)
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("Subscription", BookSetupFeeAsync));
        using var changed = builder.Build();
        await changed.StartAsync();
        await AfterChargesAsync(client, 40);
        await Task.WhenAll(_workers.Select(StopAsync));
        await Eventually.HoldsAsync("the status names the cause", async () =>
            (await CommandLine.RunAsync("status", "-e", Endpoints)).Output.Contains("for code that matches the history"));
        var listed = await CommandLine.RunAsync("workflow", "list", "--problem", "mismatch", "-e", Endpoints);
        Assert.Contains("subscription-", listed.Output);

        StartWorkers();
        await changed.StopAsync();

        await AuditAsync(client);
        Assert.Null(await client.Keys.GetAsync("billing/setup-fee"));

        static Task BookSetupFeeAsync(TaskOrchestrationContext context) =>
            context.CommitAsync(new AtomicCommit().PutValue("billing/setup-fee", 5).PutValue($"billing/accounts/{context.InstanceId}", 5));
    }

    [FactNeeding("unix")]
    public async Task No_activity_runs_twice_in_a_rolling_restart_of_nodes_and_workers()
    {
        using var client = new ActorClusterClient(Endpoints, retryFor: ServedNode.Patience);
        await OrderAsync("00:00:02");
        StartWorkers();

        foreach (var worker in _workers.ToList())
        {
            await AfterMoreChargesAsync(client);
            _workers.Add(StartWorker());
            await StopAsync(worker);
        }

        foreach (var (place, node) in _cluster.Nodes.Index())
        {
            await AfterMoreChargesAsync(client);
            UnixSignal.Send(node.Pid, UnixSignal.Terminate);
            await Eventually.HoldsAsync($"{node.Name} is back", async () =>
                _cluster.Nodes[place].Pid is not 0 and var pid && pid != node.Pid
                && (await CommandLine.RunAsync("workflow", "workers", "-e", node.Client)).ExitCode == 0);
        }

        await AuditAsync(client);
        await Task.WhenAll(_workers.Select(StopAsync));
        List<string> begun = [.. _printed.Where(line => line.StartsWith("subscription-", StringComparison.Ordinal))];
        Assert.Empty(begun.CountBy(line => line).Where(each => each.Value > 1).Select(each => each.Key));
        Assert.Equal(Activities, begun.Count);
    }

    private static async Task StopAsync(Process worker)
    {
        UnixSignal.TerminateOrKill(worker);
        await worker.WaitForExitAsync();
    }

    private static async Task AfterMoreChargesAsync(ActorClusterClient client)
    {
        var booked = (await client.Topics.GetAsync("billing-ledger"))?.LastOffset ?? 0;
        Assert.True(booked + 3 <= Charges, "the subscriptions have ended before the restarts");
        await AfterChargesAsync(client, booked + 3);
    }

    private static Task AfterChargesAsync(ActorClusterClient client, long count) => Eventually.HoldsAsync(
        $"{count} charges are booked", async () => (await client.Topics.GetAsync("billing-ledger"))?.LastOffset >= count);

    private ProcessStartInfo Command(params string[] arguments) =>
        new("dotnet", [(string)AppContext.GetData("ActorCluster.Billing.Program")!, .. arguments, $"--Endpoints={Endpoints}"]);

    private async Task OrderAsync(string month)
    {
        var ordered = await Tool.RunAsync(Command("order", "12", $"--Month={month}"));
        Assert.True(ordered.ExitCode == 0, $"{ordered}");
    }

    private async Task AuditAsync(ActorClusterClient client)
    {
        await AfterChargesAsync(client, Charges / 2);
        await AfterChargesAsync(client, Charges);
        var audit = await Tool.RunAsync(Command("audit", "12"));
        Assert.True(audit.ExitCode == 0, $"{audit}");
        Assert.EndsWith($"{Charges} charges of 6890.40 in all, and 21 items held\nThe books add up\n", audit.Output);
    }

    private void StartWorkers() => _workers.AddRange([StartWorker(), StartWorker()]);

    private Process StartWorker()
    {
        var start = Command("work");
        start.RedirectStandardOutput = true;
        var worker = Process.Start(start)!;
        worker.OutputDataReceived += (_, line) => _printed.Enqueue(line.Data ?? "");
        worker.BeginOutputReadLine();
        return worker;
    }

    private async Task KillWorkersAsync()
    {
        _workers.ForEach(worker => worker.Kill());
        await Task.WhenAll(_workers.Select(worker => worker.WaitForExitAsync()));
        _workers.ForEach(worker => worker.Dispose());
        _workers.Clear();
    }
}
