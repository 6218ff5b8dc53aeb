using ActorCluster.Background;
using Akka.Event;

namespace ActorCluster.Machine;

/// <summary>Learns the members' releases from the start on, until the log records that all know the latest format.</summary>
internal sealed class FormatSurvey(Replica replica)
{
    /// <summary>A busy cluster agrees on the log format before its first snapshot, so that this is a checkpoint too.</summary>
    private const int EntriesBeforeAgreement = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private bool _hasWarned;

    public void Start() => replica.Background.Add(new("the survey of the members' releases", TaskRole.ServingReplica, RunAsync));

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var gate = replica.Formats;
        if (gate.Agreed >= LogFormat.Known)
        {
            return NextRun.WhenWoken;
        }

        await gate.SurveyAsync().WaitAsync(cancellation);

        // Without an agreement, every snapshot rewrites the whole state, and a member that stops later blocks new features.
        var isInUse = gate.Agreed > 0 || replica.View.Member is { Snapshot.Value: > 0 } or { Last.Value: > EntriesBeforeAgreement };
        if (isInUse && replica.View.Member.LeaderRules is not null)
        {
            await gate.CanUseAsync(gate.Agreed == 0 ? LogFormat.CheckedOutcomes : LogFormat.Known, cancellation);
        }

        if (!_hasWarned && gate is { Agreed: < LogFormat.Known, Blockers: [_, ..] blockers })
        {
            _hasWarned = true;
            replica.Scope.Log.Warning(
                "The log follows the rules of the earlier release until these members answer with this one: {0}.",
                string.Join(", ", blockers));
        }

        return NextRun.After(Interval);
    }
}
