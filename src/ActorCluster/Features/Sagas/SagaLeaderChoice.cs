using ActorCluster.Admission;
using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Peers;
using ActorCluster.Sagas.Running;
using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>
/// Moves leadership to a member that can run the sagas whose definitions this leader lacks, as in a rolling deployment. Those sagas would
/// stand still, and hold the places of limits that they share with other versions. The member must have all definitions of this node too,
/// so leadership cannot go back and forth.
/// </summary>
internal sealed class SagaLeaderChoice(
    SagaService sagas, NodeView view, ReplicaGroup group, IPeerCalls peers, MemberControl control, TimeProvider time, ILoggingAdapter log)
{
    /// <summary>Commands wait during a transfer, so one that fails or does not last is seldom repeated.</summary>
    private const long PauseAfterTransferMs = 60_000;

    private long _applied;
    private long _nextTransferMs;

    /// <summary>The names of a node's definitions, without and with their versions.</summary>
    public static HashSet<string> DefinitionsOf(SagaRegistry registry) =>
        [.. registry.Versions.SelectMany(each => new[] { each.Name, StrandedSagas.NameOf(each.Name, each.Version) })];

    /// <param name="report">A voter's.</param>
    /// <param name="own">The leader's definitions.</param>
    /// <param name="missing">The definitions that sagas wait for.</param>
    /// <param name="applied">What the leader had applied a moment ago.</param>
    public static bool IsBetter(Abilities report, IReadOnlySet<string> own, IReadOnlySet<string> missing, long applied) =>
        report.Applied >= applied && report.SagaDefinitions is { } its && own.IsSubsetOf(its) && missing.Overlaps(its);

    public async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        if (time.NowMs >= _nextTransferMs && await FindSuccessorAsync(_applied) is { } successor)
        {
            cancellation.ThrowIfCancellationRequested();
            log.Info("Handing leadership to {0}, which has the definitions of sagas that this node cannot run", successor);
            _nextTransferMs = time.NowMs + PauseAfterTransferMs;
            await control.TransferLeadershipAsync(successor);
        }

        _applied = view.Machine.Applied.Index.Value;
        return NextRun.After(TimeSpan.FromSeconds(2));
    }

    private async Task<NodeId?> FindSuccessorAsync(long applied)
    {
        var missing = sagas.Stranded.Needed();
        var own = missing.Count == 0 ? [] : DefinitionsOf(sagas.Registry);
        missing.ExceptWith(own);
        foreach (var voter in group.Members.Voters.Where(voter => missing.Count > 0 && voter != group.Self))
        {
            var (report, _) = await peers.AskAsync(voter, Abilities.Question, default);
            if (report is not null && IsBetter(report, own, missing, applied))
            {
                return voter;
            }
        }

        return null;
    }
}
