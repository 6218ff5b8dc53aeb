using ActorCluster.Breakers;
using ActorCluster.Core.Formats;
using ActorCluster.Members;
using ActorCluster.Telemetry;

namespace ActorCluster.Health;

/// <summary>Composes what this member tells the others about itself.</summary>
internal sealed class MemberReports(CircuitBreakers breakers, NodeMetrics metrics, KafkaAddress kafka, TimeProvider time)
{
    private const int MaxBreakers = 200;

    private readonly ActivityWindow _window = new();

    public MemberReport Of(NodeStatus status, IReadOnlyList<Concern> warnings, BackupAges backups)
    {
        var shown = breakers.Status().OrderBy(breaker => breaker.State == BreakerState.Closed).Take(MaxBreakers);
        var (all, failed) = RequestsOf(metrics);
        return new(status.Name.Name, status.Role, status.Term.Value, status.Last.Value, status.Commit.Value, status.Applied.Value)
        {
            Revision = status.Revision,
            LogFormat = LogFormat.Known,
            Release = Releases.Own,
            Kafka = kafka.Current,
            Warnings = [.. warnings.Where(warning => warning.View is null).Select(warning => warning.Text)],
            Concerns = [.. warnings.Where(warning => warning.View is not null)],
            Backups = backups,
            Recent = _window.Add(time.GetElapsedTime(0), all, failed, status.Commit.Value),
            Breakers = [.. shown.Select(BreakerReport.Of)],
        };
    }

    /// <summary>The requests since the node's start: all of them by duration, and the number of failed ones.</summary>
    public static (long[] All, long Failed) RequestsOf(NodeMetrics metrics) =>
        (Requests(metrics, Enum.GetValues<RequestOutcome>()), Requests(metrics, RequestOutcome.Failed).Sum());

    private static long[] Requests(NodeMetrics metrics, params RequestOutcome[] outcomes) => outcomes
        .SelectMany(outcome => new[] { metrics.Grpc[outcome].Counts(), metrics.Http[outcome].Counts() })
        .Aggregate((sums, counts) => [.. sums.Zip(counts, (sum, count) => sum + count)]);
}
