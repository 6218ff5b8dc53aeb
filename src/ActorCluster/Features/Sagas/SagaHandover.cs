using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Sagas;
using Akka.Event;

namespace ActorCluster;

/// <summary>
/// Moves leadership to a member that can run the sagas whose definitions this leader lacks, as in a rolling deployment. Those sagas would
/// stand still, and hold the places of limits that they share with other versions. The member must have all definitions of this node too,
/// so leadership cannot go back and forth.
/// </summary>
internal sealed class SagaHandover(Replica replica)
{
    /// <summary>Commands wait during a transfer, so one that fails or does not last is seldom repeated.</summary>
    private const long PauseAfterTransferMs = 60_000;

    private long _applied;
    private long _nextTransferMs;

    /// <summary>The names of a node's definitions, without and with their versions.</summary>
    public static HashSet<string> DefinitionsOf(Replica replica) =>
        [.. replica.SagaService.Registry.Versions.SelectMany(each => new[] { each.Name, StrandedSagas.NameOf(each.Name, each.Version) })];

    /// <param name="report">A voter's.</param>
    /// <param name="own">The leader's definitions.</param>
    /// <param name="missing">The definitions that sagas wait for.</param>
    /// <param name="applied">What the leader had applied a moment ago.</param>
    public static bool IsBetter(Abilities report, IReadOnlySet<string> own, IReadOnlySet<string> missing, long applied) =>
        report.Applied >= applied && report.SagaDefinitions is { } its && own.IsSubsetOf(its) && missing.Overlaps(its);

    public async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        if (Environment.TickCount64 >= _nextTransferMs && await FindSuccessorAsync(_applied) is { } successor)
        {
            cancellation.ThrowIfCancellationRequested();
            replica.Scope.Log.Info("Handing leadership to {0}, which has the definitions of sagas that this node cannot run", successor);
            _nextTransferMs = Environment.TickCount64 + PauseAfterTransferMs;
            await replica.Control.TransferLeadershipAsync(successor);
        }

        _applied = replica.View.Machine.Applied.Index.Value;
        return NextRun.After(TimeSpan.FromSeconds(2));
    }

    private async Task<NodeId?> FindSuccessorAsync(long applied)
    {
        var missing = replica.SagaService.Stranded.Needed();
        var own = missing.Count == 0 ? [] : DefinitionsOf(replica);
        missing.ExceptWith(own);
        foreach (var voter in replica.Members.Voters.Where(voter => missing.Count > 0 && voter != replica.Name))
        {
            var (report, _) = await replica.PeerCalls.AskAsync(voter, Abilities.Question, default);
            if (report is not null && IsBetter(report, own, missing, applied))
            {
                return voter;
            }
        }

        return null;
    }
}
