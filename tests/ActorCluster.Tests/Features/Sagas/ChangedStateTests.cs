using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>A saga begins at a leader with one type of state, and goes on at one with another type under the same version.</summary>
public sealed class ChangedStateTests : IAsyncLifetime
{
    private LocalCluster _cluster = null!;
    private ClusterNode _old = null!;
    private ClusterNode _changed = null!;

    public async Task InitializeAsync()
    {
        _cluster = await LocalCluster.StartAsync("");
        _old = await _cluster.LeaderAsync();
        _changed = _cluster.Nodes.First(node => node != _old);
        _old.Sagas.Registry.Register(Paying(new Order<Charge>([new("ch-1")])));
        (await _old.Sagas.StartAsync("s", "order", "{}")).EnsureSuccess();
        await Eventually.HoldsAsync("the saga waits", async () =>
            await _old.Sagas.FindAsync("s", Consistency.Local) is { Flow.Open: [{ Wait: SagaWait.Signal }] });
        await LeadAsync(_changed);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_saga_whose_state_cannot_be_read_waits_for_the_old_type()
    {
        _changed.Sagas.Registry.Register(Paying(new Order<int>([])));
        (await _old.Sagas.Interventions.SignalAsync("s", "go")).EnsureSuccess();
        await WarnsAsync("$.charges[0]");
        await LeadAsync(_old);
        Assert.Equal(SagaStatus.Completed, await EndAsync());
    }

    [Fact]
    public async Task A_saga_pauses_for_a_renamed_property_and_goes_on_with_the_old_type()
    {
        _changed.Sagas.Registry.Register(Paying(new Order<RenamedCharge>([])));
        (await _changed.Sagas.Interventions.SignalAsync("s", "go")).EnsureSuccess();
        await WarnsAsync("no longer has 'charges.id'");
        Assert.Equal(SagaStatus.Running, (await _changed.Sagas.FindAsync("s", Consistency.Linearizable))!.Status);
        await LeadAsync(_old);
        Assert.Equal(SagaStatus.Completed, await EndAsync());
    }

    private static SagaDefinition Paying<T>(Order<T> paid) =>
        SagaDefinition.Named<Order<T>>("order").Step("pay", (_, _, _) => Task.FromResult(paid)).WaitForSignal("go").Build();

    private Task LeadAsync(ClusterNode node) => Eventually.HoldsAsync($"{node.Name} leads", async () =>
    {
        var leader = await _cluster.LeaderAsync();
        await (leader == node ? Task.CompletedTask : leader.TransferLeadershipAsync(node.Name));
        return leader == node;
    });

    private Task WarnsAsync(string text) =>
        Eventually.HoldsAsync("the leader warns", () => _changed.Replica.Status().Warnings.Any(warning => warning.Contains(text)));

    private async Task<SagaStatus> EndAsync() => (await _old.Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience))!.Status;

    private sealed record Order<T>(List<T>? Charges);

    private sealed record Charge(string Id);

    private sealed record RenamedCharge(string Reference);
}
