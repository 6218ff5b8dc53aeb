using ActorCluster.Http.Routing;
using ActorCluster.Telemetry;

namespace ActorCluster.Breakers;

/// <summary>Circuit breakers. They belong to the node, so all its replicas share them.</summary>
internal sealed class BreakersFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            replica.Breakers.View = replica.View;
            replica.Breakers.Start(replica.System, replica.Settings.Breakers);
        }

        BreakerQuestions.Answer(replica.PeerCalls, replica.Breakers);
    }

    public override void Declare(RouteTable routes) => Http.BreakersApi.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.Breakers.Warnings(withCauses);

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauges("breaker.state", null, "1 for the state that a circuit breaker of this node is in, 0 for the others.",
            () => States(replica), "breaker", "state"),
        Metric.Gauges("breaker.active_calls", "{call}", "Calls of a circuit breaker that are in flight.",
            () => OfEach(replica, breaker => breaker.Active), "breaker"),
        Metric.Counters("breaker.calls", "{call}", "Calls of a circuit breaker by outcome: succeeded, failed or refused.",
            () => Calls(replica), "breaker", "outcome"),
        Metric.Counters("breaker.slow_calls", "{call}", "Calls of a circuit breaker that were slow.",
            () => OfEach(replica, breaker => breaker.Slow), "breaker"),
        Metric.Counters("breaker.openings", "{opening}", "How often a circuit breaker has opened.",
            () => OfEach(replica, breaker => breaker.Openings), "breaker"),
    ];

    private static IEnumerable<Sample> States(Replica replica) =>
        from breaker in replica.Breakers.Status()
        from state in Enum.GetValues<BreakerState>()
        select new Sample(breaker.State == state ? 1 : 0, new("breaker", breaker.Dependency), new("state", Words.Of(state)));

    private static IEnumerable<Sample> Calls(Replica replica) =>
        from breaker in replica.Breakers.Status()
        from calls in new[] { ("succeeded", breaker.Succeeded), ("failed", breaker.Failed), ("refused", breaker.Refused) }
        select new Sample(calls.Item2, new("breaker", breaker.Dependency), new("outcome", calls.Item1));

    private static IEnumerable<Sample> OfEach(Replica replica, Func<BreakerStatus, double> read) =>
        replica.Breakers.Status().Select(breaker => new Sample(read(breaker), new Tag("breaker", breaker.Dependency)));
}

internal static class BreakerServices
{
    extension(Replica replica)
    {
        public CircuitBreakers Breakers => replica.Node.Services.Get<CircuitBreakers>();
    }
}
