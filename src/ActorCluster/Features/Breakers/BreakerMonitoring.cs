using ActorCluster.Telemetry;

namespace ActorCluster.Breakers;

/// <summary>The metrics of circuit breakers.</summary>
internal static class BreakerMonitoring
{
    public static IEnumerable<Metric> Metrics(CircuitBreakers breakers, Func<bool> showsCauses) =>
    [
        Metric.Gauges("breaker.state", null, "1 for the state that a circuit breaker of this node is in, 0 for the others.",
            () => States(breakers), "breaker", "state"),
        Metric.Gauges("breaker.active_calls", "{call}", "Calls of a circuit breaker that are in flight.",
            () => OfEach(breakers, breaker => breaker.Active), "breaker"),
        Metric.Gauges("breaker.last_error", null, "1 for the last error of an open circuit breaker. With authentication, only its type.",
            () => LastErrors(breakers, showsCauses()), "breaker", "error"),
        Metric.Counters("breaker.calls", "{call}", "Calls of a circuit breaker by outcome: succeeded, failed or refused.",
            () => Calls(breakers), "breaker", "outcome"),
        Metric.Counters("breaker.slow_calls", "{call}", "Calls of a circuit breaker that were slow.",
            () => OfEach(breakers, breaker => breaker.Slow), "breaker"),
        Metric.Counters("breaker.openings", "{opening}", "How often a circuit breaker has opened.",
            () => OfEach(breakers, breaker => breaker.Openings), "breaker"),
    ];

    private static IEnumerable<Sample> States(CircuitBreakers breakers) =>
        from breaker in breakers.Status()
        from state in Enum.GetValues<BreakerState>()
        select new Sample(breaker.State == state ? 1 : 0, new("breaker", breaker.Dependency), new("state", Words.Of(state)));

    private static IEnumerable<Sample> LastErrors(CircuitBreakers breakers, bool withCauses) =>
        breakers.LastErrors(withCauses).Select(each => new Sample(1, new("breaker", each.Dependency), new("error", each.Error)));

    private static IEnumerable<Sample> Calls(CircuitBreakers breakers) =>
        from breaker in breakers.Status()
        from calls in new[] { ("succeeded", breaker.Succeeded), ("failed", breaker.Failed), ("refused", breaker.Refused) }
        select new Sample(calls.Item2, new("breaker", breaker.Dependency), new("outcome", calls.Item1));

    private static IEnumerable<Sample> OfEach(CircuitBreakers breakers, Func<BreakerStatus, double> read) =>
        breakers.Status().Select(breaker => new Sample(read(breaker), new Tag("breaker", breaker.Dependency)));
}
