using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>The example in src/examples/ActorCluster.Billing, with three nodes and two workers in processes of their own.</summary>
[Long]
public sealed class BillingTests : IAsyncLifetime
{
    /// <summary>A month adds two events to it: an invoice, and its payment.</summary>
    private const string Invoices = "billing-invoices";

    private readonly List<Process> _workers = [];

    /// <summary>The workers print a line each time that a charge begins.</summary>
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
        await SubscribeAsync("00:00:00.025");
        StartWorkers();

        await AfterEventsAsync(client, 30);
        await KillWorkersAsync();
        StartWorkers();
        await AfterEventsAsync(client, 30);
        var leader = await _cluster.LeaderAsync();
        await LocalCluster.KillAsync(leader);
        await AfterEventsAsync(client, 30);
        await Eventually.HoldsAsync("it has a new process", () => _cluster.Nodes.All(node => node.Pid != 0 && node.Pid != leader.Pid));
        await Task.WhenAll(_cluster.Nodes.Select(LocalCluster.KillAsync));

        await AuditAsync(client);
    }

    [Fact]
    public async Task The_books_add_up_through_a_bad_deployment_and_its_rollback()
    {
        using var client = new ActorClusterClient(Endpoints, retryFor: ServedNode.Patience);
        await SubscribeAsync("00:00:00.02");
        StartWorkers();
        await AfterEventsAsync(client, 30);

        // Elsewhere its contract would refuse this build.
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Services.AddActorClusterClient(Endpoints).AddActorClusterService("billing")
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc("Renewal", BookSetupFeeAsync)).UseVersioning(new() { Version = "2.0" });
        using var changed = builder.Build();
        await changed.StartAsync();
        await AfterEventsAsync(client, 10);
        await Task.WhenAll(_workers.Select(StopAsync));
        await Eventually.HoldsAsync("the status names the cause", async () =>
            (await CommandLine.RunAsync("status", "-e", Endpoints)).Output.Contains("for code that matches the history"));
        var listed = await CommandLine.RunAsync("workflow", "list", "--problem", "mismatch", "-e", Endpoints);
        Assert.Contains("renewal-customer-", listed.Output);

        StartWorkers();
        await changed.StopAsync();

        await AuditAsync(client);
        Assert.Null(await client.Keys.GetAsync("billing/setup-fee"));

        // A new month has no history that could contradict this code, so the code stalls there.
        static Task BookSetupFeeAsync(TaskOrchestrationContext context) => context.IsReplaying
            ? context.CommitAsync(new AtomicCommit().PutValue("billing/setup-fee", 5))
            : new TaskCompletionSource().Task;
    }

    [FactNeeding("unix")]
    public async Task No_activity_runs_twice_in_a_rolling_restart_of_nodes_and_workers()
    {
        using var client = new ActorClusterClient(Endpoints, retryFor: ServedNode.Patience);
        await SubscribeAsync("00:00:00.05");
        StartWorkers();

        foreach (var worker in _workers.ToList())
        {
            await AfterEventsAsync(client, 6);
            _workers.Add(StartWorker());
            await StopAsync(worker);
        }

        foreach (var (place, node) in _cluster.Nodes.Index())
        {
            await AfterEventsAsync(client, 6);
            UnixSignal.Send(node.Pid, UnixSignal.Terminate);
            await Eventually.HoldsAsync($"{node.Name} is back", async () =>
                _cluster.Nodes[place].Pid is not 0 and var pid && pid != node.Pid
                && (await CommandLine.RunAsync("workflow", "workers", "-e", node.Client)).ExitCode == 0);
        }

        await AuditAsync(client);
        await Task.WhenAll(_workers.Select(StopAsync));
        List<string> begun = [.. _printed.Where(line => line.StartsWith("charging ", StringComparison.Ordinal))];
        Assert.Empty(begun.CountBy(line => line).Where(each => each.Value > 1).Select(each => each.Key));
        var issued = await client.Topics.ReadAsync(Invoices).CountAsync(each => each.Type == "Issued");
        Assert.Equal(issued, begun.Count(line => line.EndsWith("attempt 1", StringComparison.Ordinal)));
    }

    private static async Task StopAsync(Process worker)
    {
        UnixSignal.TerminateOrKill(worker);
        await worker.WaitForExitAsync();
    }

    private static async Task AfterEventsAsync(ActorClusterClient client, int more)
    {
        var count = ((await client.Topics.GetAsync(Invoices))?.LastOffset ?? 0) + more;
        await Eventually.HoldsAsync(
            $"invoices have {count} events", async () => (await client.Topics.GetAsync(Invoices))?.LastOffset >= count);
    }

    private ProcessStartInfo Command(params string[] arguments) =>
        new("dotnet", [(string)AppContext.GetData("ActorCluster.Billing.Program")!, .. arguments, $"--Endpoints={Endpoints}"]);

    private Task<string> SubscribeAsync(string day) => RunAsync("subscribe", "12", $"--Day={day}");

    private async Task<string> RunAsync(params string[] arguments)
    {
        var result = await Tool.RunAsync(Command(arguments));
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    private async Task AuditAsync(ActorClusterClient client)
    {
        await AfterEventsAsync(client, 30);
        await RunAsync("upgrade", "customer-1");
        await RunAsync("cancel", "customer-2");
        await RunAsync("waive", "customer-3/6");
        await AfterEventsAsync(client, 30);
        var audit = await RunAsync("audit", "12");
        Assert.DoesNotContain(": 0 invoices", audit);
        Assert.EndsWith("The books add up\n", audit);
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
