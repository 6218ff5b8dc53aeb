using ActorCluster.Breakers;
using ActorCluster.Core.Formats;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using ActorCluster.Telemetry;

namespace ActorCluster;

/// <summary>Answers the questions about this member as a whole.</summary>
internal sealed class MemberReports(Replica replica)
{
    private const int MaxBreakers = 200;

    private readonly ActivityWindow _window = new();

    public void Answer()
    {
        replica.PeerCalls.Answer(MemberReport.Question, _ => Report());
        replica.PeerCalls.Answer(Abilities.Question, _ => new Abilities(LogFormat.Known, replica.View.Machine.Applied.Index.Value)
        {
            SagaDefinitions = replica.Control.IsAside ? null : SagaHandover.DefinitionsOf(replica.SagaService.Registry),
            Projections = replica.Positions.Initial,
        });
    }

    private MemberReport Report()
    {
        var breakers = replica.Breakers.Status().OrderBy(breaker => breaker.State == BreakerState.Closed).Take(MaxBreakers);
        var status = replica.Status();
        List<Concern> concerns = [.. replica.Node.Features.SelectMany(feature => feature.Concerns(replica))];
        var linked = replica.Breakers.Warnings(replica.Users.ShowsCauses).Concat(concerns.Select(concern => concern.Text));
        var failed = Requests(RequestOutcome.Failed).Sum();
        var all = Requests(Enum.GetValues<RequestOutcome>());
        return new(status.Name.Name, status.Role, status.Term.Value, status.Last.Value, status.Commit.Value, status.Applied.Value)
        {
            Revision = status.Revision,
            LogFormat = LogFormat.Known,
            Release = Releases.Own,
            Kafka = replica.Node.Default.View.KafkaAddress,
            Concerns = concerns,
            Recent = _window.Add(replica.System.Scheduler.HighResMonotonicClock, all, failed, status.Commit.Value),

            // The overview has lines of its own for breakers, workflows and stuck sagas, with links.
            Warnings =
                [.. status.Warnings.Except(linked).Where(text => !text.EndsWith(SagaMonitoring.StuckAdvice, StringComparison.Ordinal))],
            Breakers = [.. breakers.Select(BreakerReport.Of)],
        };
    }

    private long[] Requests(params RequestOutcome[] outcomes) => outcomes
        .SelectMany(outcome => new[] { replica.Metrics.Grpc[outcome].Counts(), replica.Metrics.Http[outcome].Counts() })
        .Aggregate((sums, counts) => [.. sums.Zip(counts, (sum, count) => sum + count)]);
}
