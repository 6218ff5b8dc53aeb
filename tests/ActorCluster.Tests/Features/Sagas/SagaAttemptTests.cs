using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>How long a compensation is tried, on a clock that jumps from one attempt to the next.</summary>
public class SagaAttemptTests
{
    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);

    private DateTimeOffset _now = DateTimeOffset.UnixEpoch.AddYears(50);
    private SagaState _saga = new("o-1", "order", default, default, ["reserve"], SagaStatus.Compensating, 0, 1, 0, [], [], 0, 0);

    [Theory]
    [InlineData(200, 10_000, 1, 100, 600)]
    [InlineData(0, 10_000, 1, 100, 600)]
    [InlineData(15 * 60_000, 60 * 60_000, 30, 100, 600)]
    public void A_compensation_is_tried_until_its_time_is_over_and_anew_when_somebody_has_it_go_on(
        long minMs, long maxMs, int days, int fewest, int most)
    {
        var definition = SagaDefinition.Named("order").Step("reserve", Nothing, Nothing)
            .WithBackoff(TimeSpan.FromMilliseconds(minMs), TimeSpan.FromMilliseconds(maxMs));
        var settings = new SagaSettings([], 1, s_day, s_day, s_day) { CompensateFor = days * s_day };
        _saga = _saga with { StartedUnixMs = _now.ToUnixTimeMilliseconds() };
        for (var round = 1; round <= 2; round++)
        {
            // An isolated breaker, or a backup on the shelf, holds back the first attempt.
            _now += 2 * s_day;
            var (begun, attempts) = (_now, 0);
            for (; _saga.Status == SagaStatus.Compensating && attempts <= most; attempts++)
            {
                var attempt = new SagaAttempt(
                    _saga, definition, settings, compensating: true, isRepeated: false, TimeProvider.System, new(NoLogger.Instance));
                Do(attempt.OutcomeOf(new IOException("down"), _now));
                _now = DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(_saga.DueUnixMs, _now.ToUnixTimeMilliseconds()));
            }

            Assert.Equal(SagaStatus.Stuck, _saga.Status);
            Assert.Equal(begun + settings.CompensateFor, _now);
            Assert.InRange(attempts, fewest, most);
            Do(new StepOutcome.Resumed());
        }
    }

    [Fact]
    public void Jitter_spreads_the_attempts_of_sagas_within_the_back_off_of_their_step()
    {
        var second = TimeSpan.FromSeconds(1);
        var definition = SagaDefinition.Named("order").Step("reserve", Nothing)
            .Retrying(new SagaRetries { MaxAttempts = 2, Backoff = (second, second), Jitter = 0.5 });
        var settings = new SagaSettings([], 1, s_day, s_day, s_day);
        var waits = Enumerable.Range(0, 100)
            .Select(i => new SagaAttempt(
                _saga with { Id = $"o-{i}" }, definition, settings, false, false, TimeProvider.System, new(NoLogger.Instance)))
            .Select(attempt => ((StepOutcome.Retry)attempt.OutcomeOf(new IOException(), _now)).DueUnixMs - _now.ToUnixTimeMilliseconds());
        Assert.Equal([5, 6, 7, 8, 9], waits.Select(wait => (int)Math.Min(wait, 999) / 100).Distinct().Order());
        Assert.InRange(waits.Max(), 900, 1000);
    }

    private static Task<string> Nothing(SagaStepContext context, CancellationToken cancellationToken) => Task.FromResult("");

    private void Do(StepOutcome outcome) =>
        _saga = SagaRules.Advance(_saga, new AdvanceSaga("o-1", 0, _saga.Attempt, true, outcome), _now.ToUnixTimeMilliseconds());
}
