using System.Text.Json;
using ActorCluster.Breakers;
using ActorCluster.Core;
using ActorCluster.ReadModels;
using ActorCluster.Runtime;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Calls;
using ActorCluster.Telemetry;
using Akka.Actor;

namespace ActorCluster;

internal enum BreakerMove
{
    None,
    Isolate,
    Reset,
}

/// <summary>
/// Tells the node that serves a page of this member. Nodes ask each other by remoting: an embedded node may have no HTTP address, and a
/// browser may reach only one node.
/// </summary>
/// <param name="started">Gives the node; null while it starts.</param>
internal sealed class ReportActor(Func<Replica?> started) : UntypedActor
{
    public const string Name = "report";

    private const int MaxBreakers = 200;

    private static readonly TimeSpan ReportWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MoveWithin = TimeSpan.FromSeconds(5);

    private readonly ActivityWindow _window = new();

    public static Props Props(Func<Replica?> started) => Akka.Actor.Props.Create(() => new ReportActor(started));

    /// <summary>A member's report; null if none comes in time. After a move it lists only the breaker that was moved.</summary>
    public static Task<MemberReport?> AskAsync(
        Replica replica, NodeId member, BreakerMove move, string breaker, CancellationToken cancellation, bool withDefinitions = false) =>
        AskAsync(replica, member, new Question(replica.ClusterId, member.Name, move, breaker, withDefinitions), cancellation);

    /// <summary>Asks all other members which saga actions run in their processes.</summary>
    public static Task<MemberActions[]> AskForActionsAsync(Replica replica) =>
        Task.WhenAll(replica.Members.Members.Select(member => member.Name).Where(member => member != replica.Name).Select(async member =>
        {
            var question = new Question(replica.ClusterId, member.Name, BreakerMove.None, "", WithDefinitions: false, WithActions: true);
            var report = await AskAsync(replica, member, question, CancellationToken.None);
            return new MemberActions(member, report?.Term ?? 0, report is null ? null : (report.SagaActions ?? []).ToHashSet());
        }));

    private static async Task<MemberReport?> AskAsync(Replica replica, NodeId member, Question question, CancellationToken cancellation)
    {
        var address = replica.Peers.AddressOf(member);
        if (address is null && member != replica.Name)
        {
            return null;
        }

        var path = $"{(member == replica.Name ? null : address)}{replica.Scope.PathOf(Name)}";
        var timeout = question.Move == BreakerMove.None ? ReportWithin : MoveWithin;
        var reply = ScheduledAsk.SendAsync(replica.System, path, JsonSerializer.SerializeToUtf8Bytes(question), timeout);
        return await reply.WaitAsync(cancellation) is { } report ? JsonSerializer.Deserialize<MemberReport>(report) : null;
    }

    protected override void OnReceive(object message)
    {
        // A node of another cluster may have taken a member's address.
        if (started() is { } replica && message is byte[] json && JsonSerializer.Deserialize<Question>(json) is { } question
            && question.Cluster == replica.ClusterId && question.Member == replica.Name.Name)
        {
            var breakers = question.Move == BreakerMove.None ? Breakers(replica) : Move(replica, question);
            var definitions = question.WithDefinitions && !replica.IsAside ? SagaHandover.DefinitionsOf(replica) : null;
            var projections = question.WithDefinitions ? replica.Positions.Initial : null;
            var report = Report(replica, breakers) with { SagaDefinitions = definitions, Projections = projections };
            var actions = question.WithActions ? replica.SagaService.Calls.Actions.Ids(replica.System.Scheduler.Now) : null;
            Sender.Tell(JsonSerializer.SerializeToUtf8Bytes(report with { SagaActions = actions }));
        }
        else
        {
            Unhandled(message);
        }
    }

    private static IEnumerable<BreakerStatus> Breakers(Replica replica) =>
        replica.Breakers.Status().OrderBy(breaker => breaker.State == BreakerState.Closed).Take(MaxBreakers);

    private static BreakerStatus[] Move(Replica replica, Question question) =>
        replica.Breakers.Status().Any(breaker => breaker.Dependency == question.Breaker)
            ? [question.Move == BreakerMove.Isolate ? replica.Breakers.Isolate(
                question.Breaker) : replica.Breakers.Reset(question.Breaker)!]
            : [];

    private MemberReport Report(Replica replica, IEnumerable<BreakerStatus> breakers)
    {
        var status = replica.Status();
        List<Concern> concerns = [.. replica.Node.Features.SelectMany(feature => feature.Concerns(replica))];
        var linked = replica.Breakers.Warnings(replica.ShowsCauses).Concat(concerns.Select(concern => concern.Text));
        var failed = Requests(replica, RequestOutcome.Failed).Sum();
        var all = Requests(replica, Enum.GetValues<RequestOutcome>());
        return new(status.Name.Name, status.Role, status.Term.Value, status.Last.Value, status.Commit.Value, status.Applied.Value)
        {
            Revision = status.Revision,
            LogFormat = Machine.LogFormat.Known,
            Release = Releases.Own,
            Kafka = replica.Node.Default.View.KafkaAddress,
            Concerns = concerns,
            Recent = _window.Add(replica.System.Scheduler.HighResMonotonicClock, all, failed, status.Commit.Value),

            // The overview has lines of its own for breakers, workflows and stuck sagas, with links.
            Warnings = [.. status.Warnings.Except(linked).Where(text => !text.EndsWith(SagaMonitoring.StuckAdvice, StringComparison.Ordinal))],
            Breakers = [.. breakers.Select(each => new BreakerReport(
                each.Dependency, $"{each.State}".ToLowerInvariant(), each.Reason, each.Active, each.Succeeded, each.Failed, each.Refused))],
        };
    }

    private static long[] Requests(Replica replica, params RequestOutcome[] outcomes) => outcomes
        .SelectMany(outcome => new[] { replica.Metrics.Grpc[outcome].Counts(), replica.Metrics.Http[outcome].Counts() })
        .Aggregate((sums, counts) => [.. sums.Zip(counts, (sum, count) => sum + count)]);

    private sealed record Question(
        ulong Cluster, string Member, BreakerMove Move, string Breaker, bool WithDefinitions, bool WithActions = false);
}
