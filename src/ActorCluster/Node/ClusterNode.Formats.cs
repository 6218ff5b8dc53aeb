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

    private IEnumerable<NodeId> OtherMembers => Members.Members.Select(member => member.Name).Where(name => name != Name);

    private int AgreedFormat => _view.Counts?.AgreedFormat ?? 0;

    /// <inheritdoc cref="StateMachine.UpgradeGate.HasConsentAsync"/>
    internal Task<bool> HasConsentAsync(int logFormat) => _upgrades.HasConsentAsync(logFormat);

    ValueTask<bool> IFormatAgreement.AgreeOnFormatAsync(CancellationToken cancellationToken) =>
        _agreement.AgreeOnFormatAsync(cancellationToken);

    /// <summary>The same entry names every member's read models, so that retention waits for them from its first event on.</summary>
    private Task<Machine.Wire.Answer> RecordAgreementAsync()
    {
        Machine.Wire.Operation[] operations =
        [
            LogFormat.OperationOf(LogFormat.AgreementKind, new Events.Wire.Nothing()),
            .. _projectionsOfOthers.Select(other => EventKinds.Projections(other.Key.Name, other.Value)),
            EventKinds.Projections(Name.Name, Positions.Initial),
        ];
        return _requests.ExecuteAsync(CommandBytes.Of(System.Scheduler.Now, operations), CancellationToken.None);
    }

    private async Task ReportPositionsAsync()
    {
        await Task.WhenAny(WhenServing, WhenTerminated);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var hasFailed = false; !System.WhenTerminated.IsCompleted; await timer.WaitForNextTickAsync())
        {
            try
            {
                await Positions.ReportAsync(_agreement.IsAgreed);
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

    /// <summary>Learns the members' releases from the start on, until the log records that all know the latest format.</summary>
    private async Task SurveyFormatsAsync()
    {
        await Task.WhenAny(WhenServing, WhenTerminated);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var hasWarned = false;
        while (AgreedFormat < LogFormat.Known && !System.WhenTerminated.IsCompleted)
        {
            await _agreement.SurveyAsync(OtherMembers);
            if (!hasWarned && _agreement.Blockers is { Count: > 0 } blockers)
            {
                hasWarned = true;
                System.Log.Warning(
                    "Events and sagas follow the rules of the earlier release until these members answer with this one: {0}.",
                    string.Join(", ", blockers));
            }

            await timer.WaitForNextTickAsync();
        }
    }

    private async Task<IEnumerable<NodeId>> OtherMembersAsync()
    {
        await CatchUpAsync(Consistency.Linearizable, CancellationToken.None);
        return OtherMembers;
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
