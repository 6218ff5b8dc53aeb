using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Schedules;

internal sealed record RegisteredSchedule(string Name, ScheduleDefinition Definition);

/// <summary>
/// Puts one schedule once, and then only if it is missing, as after a restore. It reports another definition but never replaces it, or
/// two builds would take turns during a deployment.
/// </summary>
internal sealed class ScheduleKeeper(RegisteredSchedule schedule, ISchedulesClient schedules, ClusterCalls? calls, ILogger log)
{
    private volatile WorkProblem? _problem = new(ProblemCause.Work, "it is not stored yet");

    /// <summary>The definition as the cluster has returned it, so that its spelling compares equal later.</summary>
    private ScheduleDefinition? _stored;

    public string Name => schedule.Name;

    public WorkProblem? Problem => _problem;

    /// <summary>Why the cluster does not accept the schedule; null unless it has said so.</summary>
    public string? Refusal { get; private set; }

    /// <summary>A failure becomes the <see cref="Problem"/>.</summary>
    public async Task RefreshAsync(CancellationToken stop)
    {
        try
        {
            if (await ClaimAsync(stop).ConfigureAwait(false) is { } taken)
            {
                Refusal = taken;
                Report(new(ProblemCause.Name, taken) { IsTakeover = _stored is not null });
                return;
            }

            var found = _stored is null ? null : await schedules.GetAsync(Name, next: 1, stop).ConfigureAwait(false);
            if (found is null)
            {
                found = await schedules.PutAsync(Name, schedule.Definition, stop).ConfigureAwait(false);
                _stored = found.Definition;
            }

            const string Replaced = "another build, a service that shares it or an operator has replaced its definition";
            Report(AreEqual(found.Definition, _stored!) ? null : new(ProblemCause.Work, Replaced));
        }
        catch (Exception cause) when (!stop.IsCancellationRequested)
        {
            var isInvalid = cause is not ActorClusterException or ActorClusterException { Code: ErrorCodes.Invalid or ErrorCodes.TooLarge };
            Refusal = isInvalid ? $"schedule '{Name}' is invalid: {cause.Message}" : null;
            Report(WorkProblem.Of(cause, otherwise: ProblemCause.Setup));
        }
    }

    private static bool AreEqual(ScheduleDefinition left, ScheduleDefinition right) =>
        left with { Target = right.Target } == right && PartsOf(left.Target) == PartsOf(right.Target);

    private static (ScheduleTargetKind, string, Bytes, string?, string?, string?) PartsOf(ScheduleTarget target) =>
        (target.Kind, target.Name, target.Input, target.Version, target.EventType, target.EventKey);

    /// <returns>Why the service may not put the schedule; null if it may, or if its cluster is a mock.</returns>
    private ValueTask<string?> ClaimAsync(CancellationToken stop) =>
        calls is null ? default : WriteClaims.Of(calls).AskAsync(calls, "schedules", Name, claims: true, stop);

    private void Report(WorkProblem? problem)
    {
        if (problem is not null && problem != _problem)
        {
            log.LogWarning("Schedule {Schedule} does not run as it is registered: {Problem}", Name, problem.Text);
        }

        _problem = problem;
    }
}
