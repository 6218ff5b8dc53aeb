using ActorCluster.Background;
using ActorCluster.Core.Formats;

namespace ActorCluster.Admission;

/// <summary>
/// Learns the members' releases from the start on, until the log records that all know the latest format. Stops this node if a member's
/// release is too old to run beside it. By itself, it makes the members agree only on the previous release's format.
/// </summary>
internal sealed class FormatSurvey(FormatGate gate, NodeView view, NodeFault fault)
{
    private const int EntriesBeforeAgreement = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Without an agreement, large batches are written twice.</summary>
    private bool IsAgreementDue => gate.HasAgreement || view.Counts?.HasHadBatches == true
        || view.Member is { Snapshot.Value: > 0 } or { Last.Value: > EntriesBeforeAgreement };

    /// <summary>For the latest format, a named space relies on the answers in the default space.</summary>
    private bool IsDone => gate.HasAgreedOn(gate.Cluster is null ? LogFormat.Known : LogFormat.Minimum);

    public void Start(BackgroundRunner runner) => runner.Add(new("the survey of the members' releases", TaskRole.ServingReplica, RunAsync));

    public async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        if (IsDone)
        {
            return NextRun.WhenWoken;
        }

        await gate.SurveyAsync().WaitAsync(cancellation);
        if (gate.Unsupported is [_, ..] unsupported)
        {
            var release = $"0.{LogFormat.Minimum}.0";
            var problem = $"this release cannot run beside one before {release}, which runs at {string.Join(", ", unsupported)}: "
                + $"upgrade every node to {release} first, or stop all nodes before you upgrade them";
            fault.Report(problem, null, NodeFailureKind.NotAdmitted);
            return NextRun.WhenWoken;
        }

        if (IsAgreementDue && view.Member.LeaderRules is not null)
        {
            await gate.CanUseAsync(LogFormat.Minimum, cancellation);
        }

        return NextRun.After(Interval);
    }
}
