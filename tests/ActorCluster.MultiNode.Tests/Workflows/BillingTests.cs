using System.Diagnostics;
using ActorCluster.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Workflows;

/// <summary>The example in src/examples/ActorCluster.Billing, with three nodes and two workers in processes of their own.</summary>
[Long(TimeoutMinutes = 5)]
public sealed class BillingTests : IAsyncLifetime
{
    /// <summary>Of twelve orders, seven are paid for 24 months and three for 16. Two are sold out.</summary>
    private const int Charges = (7 * 24) + (3 * 16);

    private readonly List<Process> _workers = [];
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
        var ordered = await Tool.RunAsync(Command("order", "12", "--Month=00:00:00.7"));
        Assert.True(ordered.ExitCode == 0, $"{ordered}");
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
        await AfterChargesAsync(client, Charges);
        var audit = await Tool.RunAsync(Command("audit", "12"));

        Assert.True(audit.ExitCode == 0, $"{audit}");
        Assert.EndsWith($"{Charges} charges of 6890.40 in all, and 21 items held\nThe books add up\n", audit.Output);
        Assert.True(await client.Topics.ReadAsync("billing-ledger").AnyAsync(each => each.At > killedAt), "the last kill came too late");
    }

    private static Task AfterChargesAsync(ActorClusterClient client, long count) => Eventually.HoldsAsync(
        $"{count} charges are booked", async () => (await client.Topics.GetAsync("billing-ledger"))?.LastOffset >= count);

    private ProcessStartInfo Command(params string[] arguments) =>
        new("dotnet", [(string)AppContext.GetData("ActorCluster.Billing.Program")!, .. arguments, $"--Endpoints={Endpoints}"]);

    private void StartWorkers() => _workers.AddRange([Process.Start(Command("work"))!, Process.Start(Command("work"))!]);

    private async Task KillWorkersAsync()
    {
        _workers.ForEach(worker => worker.Kill());
        await Task.WhenAll(_workers.Select(worker => worker.WaitForExitAsync()));
        _workers.ForEach(worker => worker.Dispose());
        _workers.Clear();
    }
}
