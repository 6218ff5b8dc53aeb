using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Definitions;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>What a new leader does with a saga whose first step the earlier one may have called.</summary>
public sealed class SagaTakeoverTests
{
    private const long Start = 1_000_000;
    private const long TimeoutMs = 10_000;

    private readonly SetTime _time = new();
    private readonly SagaLeader _leader;

    public SagaTakeoverTests()
    {
        var second = TimeSpan.FromSeconds(1);
        var registry = new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance));
        registry.Register(SagaDefinition.Named("order").Step("pay", Nothing, Nothing));
        var service = new SagaService(replica: null!, registry, new Signals(), _time);
        _leader = new(service, new SagaSettings([], 3, second, second, TimeSpan.FromMilliseconds(TimeoutMs)), _time, Term: 2);

        static Task<string> Nothing(SagaStepContext context, CancellationToken token) => Task.FromResult("");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_canceled_call_of_the_earlier_leader_gets_its_time_before_it_is_undone(bool hasPlan)
    {
        StepOutcome cancel = hasPlan ? new StepOutcome.Canceled("canceled") : new StepOutcome.Failed("canceled") { MayHaveHappened = true };
        var run = TakeOver(Moved(Moved(Begun(hasPlan), cancel), new StepOutcome.Mended("new URL", default, default)));
        Assert.Equal(new SagaTask.Wait(Start + TimeoutMs), run.Next());

        _time.UnixMs += TimeoutMs;
        Assert.IsNotType<SagaTask.Wait>(run.Next());
    }

    [Fact]
    public void A_call_that_has_waited_for_memory_begins_only_after_a_confirmation()
    {
        var hasMemory = false;
        var run = new SagaRun(_leader, []) { TryReserve = (_, _) => hasMemory };
        run.Take(new SagaQueryResult(Begun(hasPlan: false)));
        Assert.IsType<SagaTask.Wait>(run.Next());

        hasMemory = true;

        Assert.IsType<SagaTask.Confirm>(run.Next());
        Assert.IsType<SagaTask.Call>(run.Next());
    }

    [Fact]
    public void A_call_that_this_leader_has_repeated_is_undone_as_soon_as_it_is_answered()
    {
        var run = TakeOver(Begun(hasPlan: false));
        var call = Assert.IsType<SagaTask.Call>(run.Next());
        run.Take(new SagaQueryResult(Moved(run.Saga, new StepOutcome.Failed("canceled") { MayHaveHappened = true })));
        run.Succeeded(call, new StepOutcome.Succeeded(default));
        Assert.True(Assert.IsType<SagaTask.Call>(run.Next()).Step.Compensating);
    }

    [Fact]
    public void A_retry_in_doubt_is_repeated_although_a_new_input_has_turned_its_condition()
    {
        _leader.Registry.Register(SagaDefinition.Named("maybe").Step("pay", (_, _) => Task.FromResult("")).When(_ => false));
        var begun = Begun(hasPlan: true) with { Definition = "maybe" };

        var run = TakeOver(Moved(begun, new StepOutcome.Retry("429", Start) { IsRefused = true }));

        Assert.IsNotType<SagaTask.Commit>(run.Next());
        Assert.IsType<SagaTask.Commit>(TakeOver(begun).Next());
    }

    [Theory]
    [InlineData(21_000, true)]
    [InlineData(21_001, false)]
    public void A_retry_that_was_far_from_due_at_the_takeover_is_not_in_doubt(long dueInMs, bool isInDoubt)
    {
        var run = TakeOver(Moved(Begun(hasPlan: false), new StepOutcome.Retry("429", Start + dueInMs) { IsRefused = true }));
        _time.UnixMs += dueInMs;
        Assert.IsType<SagaTask.Confirm>(run.Next());

        run.LedAt(_time.UnixMs);
        run.Failed(Assert.IsType<SagaTask.Call>(run.Next()), new SagaStepFailedException("no money"));

        var failed = Assert.IsType<StepOutcome.Failed>(Assert.IsType<SagaTask.Commit>(run.Next()).Move.Outcome);
        Assert.Equal((isInDoubt, isInDoubt), (failed.MayHaveHappened, failed.Error.Contains("earlier call", StringComparison.Ordinal)));
    }

    private static SagaState Begun(bool hasPlan) =>
        new("o-1", "order", default, "{}"u8.ToArray(), ["pay"], SagaStatus.Running, 0, 1, 0, [], [], Start, Start)
        {
            Flow = hasPlan ? new SagaFlow(new SagaPlan()) { Open = [new OpenStep(0, 1)] } : null,
        };

    private static SagaState Moved(SagaState saga, StepOutcome outcome) =>
        SagaRules.Advance(saga, new AdvanceSaga(saga.Id, 0, saga.Attempt, false, outcome), Start);

    private SagaRun TakeOver(SagaState saga)
    {
        var run = new SagaRun(_leader, EarlierCalls.DoubtsOf(saga, _time.UnixMs));
        Assert.Null(run.Take(new SagaQueryResult(saga)));
        return run;
    }

    private sealed class SetTime : TimeProvider
    {
        public long UnixMs { get; set; } = Start;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(UnixMs);
    }
}
