using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas.Typed;

[Collection(nameof(SagaHost))]
public sealed class ParallelChangesTests(SagaHost host)
{
    private const string Input = """{"holds": []}""";

    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly List<string> _undone = [];

    private SagaDefinition<Cart> Begun => SagaDefinition.Named<Cart>(_name);

    [Fact]
    public async Task A_conflict_undoes_the_saga_and_each_compensation_sees_its_own_result()
    {
        var saga = await RunAsync(Begun.Parallel(both => both.Step("a", Hold(10), Release).Step("b", Hold(20), Release)));

        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Contains("'a' and 'b' have both changed 'holds', 'total'", SagaJson.ErrorOf(saga));
        Assert.Equal(["a: a 10", "b: b 20"], _undone.Order());
    }

    [Fact]
    public async Task Two_equal_increments_are_a_conflict()
    {
        var add = Change(cart => cart with { Total = cart.Total + 10 });
        Assert.Contains("'total'", SagaJson.ErrorOf(await RunAsync(Begun.Parallel(both => both.Step("a", add).Step("b", add)))));
    }

    [Fact]
    public async Task Equal_labels_and_computed_properties_are_no_conflict()
    {
        var definition = Begun.Parallel(both => both
            .Step("a", Change(cart => cart with { Total = 1, Label = "held", Day = DayOfWeek.Friday }))
            .Step("b", Change(cart => cart with { Fee = 2, Label = "held", Day = DayOfWeek.Friday })));
        var saga = await RunAsync(definition);
        Assert.Equal((SagaStatus.Completed, 3), (saga.Status, definition.StateOf(saga).Sum));
    }

    [Theory]
    [InlineData(true, SagaStatus.Completed)]
    [InlineData(false, SagaStatus.Compensated)]
    internal async Task A_signal_may_add_to_the_change_beside_it_but_not_replace_it(bool adds, SagaStatus status)
    {
        var definition = Begun.Parallel(both => both.Step("a", Hold(10), Release)
            .WaitForSignal("tip").Receiving<int>((cart, tip) => cart with { Total = tip + (adds ? cart.Total : 0) }));
        await host.Node.BeginAsync(definition.Build(), Input);
        (await host.Node.Sagas.Interventions.SignalAsync(_name, "tip", "5")).EnsureSuccess();
        Assert.Equal(status, (await host.Node.EndAsync(_name)).Status);
    }

    [Fact]
    public async Task After_the_pivot_a_person_gives_the_merged_value()
    {
        var definition = Begun.Step("pay", Change(cart => cart)).AsPivot().Parallel(both => both.Step("a", AfterB).Step("b", Hold(20)));
        var stuck = await RunAsync(definition);
        Assert.Equal(SagaStatus.Stuck, stuck.Status);
        Assert.Contains("\"total\":10", SagaJson.WhyStuck(stuck));

        (await host.Node.Sagas.Interventions.SkipAsync(_name, "a", """{"total": 30}""")).EnsureSuccess();
        Assert.Equal(30, definition.StateOf(await host.Node.EndAsync(_name)).Total);

        async Task<Cart> AfterB(Cart cart, SagaStepContext step, CancellationToken token)
        {
            await host.Node.UntilAsync(_name, saga => FlowRules.HasSucceeded(saga, 2));
            return cart with { Total = 10 };
        }
    }

    [Fact]
    public async Task A_result_by_hand_that_would_be_lost_is_refused()
    {
        var definition = Begun.Parallel(both => both
            .WaitForSignal("a").Receiving<int>((cart, total) => cart with { Total = total }).Step("b", Hold(20)));
        await host.Node.BeginAsync(definition.Build(), Input);
        await host.Node.UntilAsync(_name, saga => FlowRules.HasSucceeded(saga, 1));
        Assert.Contains("both changed 'total'", (await host.Node.Sagas.Interventions.SkipAsync(_name, "a", "5")).Failure?.Message);
    }

    private static SagaAction<Cart> Change(Func<Cart, Cart> change) => (cart, _, _) => Task.FromResult(change(cart));

    private static SagaAction<Cart> Hold(int price) =>
        (cart, step, _) => Task.FromResult(cart with { Holds = [.. cart.Holds, step.Step], Total = cart.Total + price });

    private Task Release(Cart cart, SagaStepContext step, CancellationToken token)
    {
        _undone.Add($"{step.Step}: {string.Join(' ', cart.Holds)} {cart.Total}");
        return Task.CompletedTask;
    }

    private Task<SagaState> RunAsync(SagaDefinition<Cart> definition) => host.Node.RunAsync(definition.Build(), Input);

    private sealed record Cart(List<string> Holds, int Total, int Fee, string? Label, DayOfWeek Day)
    {
        public int Sum => Total + Fee;
    }
}
