using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

/// <summary>A saga's last transition, in one command with a transaction.</summary>
public sealed class SagaConditionTests
{
    private static readonly AdvanceSaga Finish =
        new("s", Step: 0, Attempt: 1, Compensating: false, new StepOutcome.Succeeded("1"u8.ToArray()));

    private readonly EventBus _bus = new();

    public SagaConditionTests() => _bus.Do(new StartSaga("s", "d", default, "{}"u8.ToArray(), ["a"]));

    [Fact]
    public void A_transition_that_needs_its_transaction_is_applied_only_if_the_comparisons_hold()
    {
        var finish = Finish with { NeedsTxn = true };

        Assert.Equal(SagaRules.TxnFailed, _bus.Try(finish, Comparison(holds: false)).Rejection);
        Assert.True(_bus.State.IsSagaUnderWay("s"));

        _bus.Do(finish, Comparison(holds: true));
        Assert.False(_bus.State.IsSagaUnderWay("s"));
    }

    [Fact]
    public void Any_other_transition_is_applied_even_if_the_comparisons_fail()
    {
        _bus.Do(Finish, Comparison(holds: false));

        Assert.False(_bus.State.IsSagaUnderWay("s"));
    }

    private static Txn Comparison(bool holds) =>
        new([new(KeyRange.Single("missing"u8.ToArray()), CompareTarget.Version, CompareResult.Equal, holds ? 0 : 1)], [], []);
}
