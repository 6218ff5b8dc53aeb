using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Core.Formats;

namespace ActorCluster.Admission;

/// <summary>
/// Learns the members' releases from the start on, until the log records that all know the latest format. Stops this node if a member's
/// release is too old to run beside it. The leader brings a new or an older log to its first format without waiting for a command.
/// </summary>
internal sealed class FormatSurvey(FormatGate gate, NodeView view, NodeFault fault)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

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
            fault.Report(ProblemOf(unsupported), null, NodeFailureKind.NotAdmitted);
            return NextRun.WhenWoken;
        }

        if (view.Member.LeaderRules is not null)
        {
            await gate.CanUseAsync(LogFormat.Minimum, cancellation);
        }

        return NextRun.After(Interval);
    }

    private static string ProblemOf(IEnumerable<NodeId> members) =>
        $"{string.Join(", ", members)} runs a release before 0.{LogFormat.Minimum}.0, or holds log format {LogFormat.Minimum - 1}. "
        + $"This release needs format {LogFormat.Minimum}: first run 0.{LogFormat.Minimum}.0 without a hold on every node, "
        + "or stop all nodes before you upgrade them";
}
