using ActorCluster.Settings;

namespace ActorCluster.Breakers;

/// <summary>Says when a dependency has failed too often, and how long it then rests. Pure: the caller passes a monotonic time.</summary>
internal sealed class Thresholds(BreakerRule rule)
{
    private readonly Queue<TimeSpan> _failures = new();
    private readonly CallWindow _calls = new(rule.FailureWindow);

    /// <summary>Each failed probe doubles the back-off, up to the rule's maximum.</summary>
    /// <param name="rule">The breaker's rule.</param>
    /// <param name="last">The back-off before the probe that has failed; null if the circuit was closed.</param>
    public static TimeSpan BackoffAfter(BreakerRule rule, TimeSpan? last) => last is { Ticks: var ticks }
        ? TimeSpan.FromTicks(Math.Max(ticks, Math.Min(2 * ticks, rule.MaxResetAfter.Ticks)))
        : rule.ResetAfter;

    public void AddSuccess(TimeSpan now)
    {
        if (rule.CountsInARow)
        {
            _failures.Clear();
        }

        if (rule.CountsCalls)
        {
            _calls.Add(now, isFailure: false, isSlow: false);
        }
    }

    /// <summary>Counts a call that has failed, or was slow, or both. Returns whether that is one too many.</summary>
    public bool AddFailure(TimeSpan now, bool isFailure, bool isSlow)
    {
        _calls.Add(now, isFailure, isSlow);
        if (isFailure)
        {
            _failures.Enqueue(now);
        }

        while (_failures.TryPeek(out var oldest) && now - oldest > rule.FailureWindow)
        {
            _failures.Dequeue();
        }

        var (calls, failures, slow) = rule.CountsCalls ? _calls.Sum(now) : default;
        var isEnough = calls >= rule.MinCalls;
        var failsTooOften = rule.FailureRatio > 0
            ? isEnough && (double)failures / calls >= rule.FailureRatio
            : _failures.Count >= rule.MaxFailures;
        return failsTooOften || (rule.SlowCall > TimeSpan.Zero && isEnough && (double)slow / calls >= rule.SlowRatio);
    }
}
