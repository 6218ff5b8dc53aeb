using ActorCluster.Access;
using ActorCluster.Breakers;
using ActorCluster.Core.Formats;
using ActorCluster.Members;
using ActorCluster.Sagas;
using ActorCluster.Telemetry;

namespace ActorCluster.Health;

/// <summary>Composes what this member tells the others about itself.</summary>
internal sealed class MemberReports(CircuitBreakers breakers, NodeMetrics metrics, NodeUsers users, KafkaAddress kafka, TimeProvider time)
{
    private const int MaxBreakers = 200;

    private readonly ActivityWindow _window = new();

    public MemberReport Of(NodeStatus status, IReadOnlyList<Concern> concerns)
    {
        var shown = breakers.Status().OrderBy(breaker => breaker.State == BreakerState.Closed).Take(MaxBreakers);
        var linked = breakers.Warnings(users.ShowsCauses).Concat(concerns.Select(concern => concern.Text));
        var failed = Requests(RequestOutcome.Failed).Sum();
        var all = Requests(Enum.GetValues<RequestOutcome>());
        return new(status.Name.Name, status.Role, status.Term.Value, status.Last.Value, status.Commit.Value, status.Applied.Value)
        {
            Revision = status.Revision,
            LogFormat = LogFormat.Known,
            Release = Releases.Own,
            Kafka = kafka.Current,
            Concerns = concerns,
            Recent = _window.Add(time.GetElapsedTime(0), all, failed, status.Commit.Value),

            // The overview has lines of its own for breakers, workflows and stuck sagas, with links.
            Warnings =
                [.. status.Warnings.Except(linked).Where(text => !text.EndsWith(SagaMonitoring.StuckAdvice, StringComparison.Ordinal))],
            Breakers = [.. shown.Select(BreakerReport.Of)],
        };
    }

    private long[] Requests(params RequestOutcome[] outcomes) => outcomes
        .SelectMany(outcome => new[] { metrics.Grpc[outcome].Counts(), metrics.Http[outcome].Counts() })
        .Aggregate((sums, counts) => [.. sums.Zip(counts, (sum, count) => sum + count)]);
}
