using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Machine;
using ActorCluster.ReadModels;
using Akka.Event;

namespace ActorCluster;

/// <content>What the members tell each other of themselves: their log formats, and the topics that their read models follow.</content>
public sealed partial class ClusterNode
{
    private readonly ConcurrentDictionary<NodeId, IReadOnlyList<ProjectedOffset>> _projectionsOfOthers = [];

    internal PositionReporter Positions => _features.Positions;

    /// <inheritdoc cref="StateMachine.UpgradeGate.HasConsentAsync"/>
    internal Task<bool> HasConsentAsync(int logFormat) => Log.Admission.Upgrades.HasConsentAsync(logFormat);

    ValueTask<bool> IFormatAgreement.AgreeOnFormatAsync(CancellationToken cancellationToken) =>
        Log.AgreeOnFormatAsync(cancellationToken);

    /// <summary>The agreement names every member's read models, so that retention waits for them from its first event on.</summary>
    private Machine.Wire.Operation[] ProjectionsOfMembers() =>
    [
        .. _projectionsOfOthers.Select(other => EventKinds.Projections(other.Key.Name, other.Value)),
        EventKinds.Projections(Name.Name, Positions.Initial),
    ];

    private async Task ReportPositionsAsync()
    {
        await Task.WhenAny(WhenServing, WhenTerminated);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var hasFailed = false; !System.WhenTerminated.IsCompleted; await timer.WaitForNextTickAsync())
        {
            try
            {
                await Positions.ReportAsync(Log.Admission.Agreement.IsAgreed);
                hasFailed = false;
            }
            catch (Exception cause)
            {
                // Database drivers throw all kinds. Retention keeps the events until a later report succeeds.
                var level = hasFailed || Events.GroupCalls.IsPassing(cause) ? LogLevel.DebugLevel : LogLevel.WarningLevel;
                System.Log.Log(level, cause, "The positions of the read models cannot be recorded now.");
                hasFailed = true;
            }
        }
    }

    private async Task<int?> LogFormatOfAsync(NodeId member)
    {
        var report = await ReportActor.AskAsync(this, member, BreakerMove.None, "", CancellationToken.None, withDefinitions: true);
        if (report?.Projections is { } projections)
        {
            _projectionsOfOthers[member] = projections;
        }

        return report?.LogFormat;
    }
}
