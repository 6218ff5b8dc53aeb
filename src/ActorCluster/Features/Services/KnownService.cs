using ActorCluster.Client.Messages;
using ActorCluster.Core.Services;

namespace ActorCluster.Services;

internal enum InstanceState
{
    Working,

    /// <summary>Some of its work makes no progress.</summary>
    Degraded,

    /// <summary>One of its parts does no work.</summary>
    Failing,

    Stopping,

    /// <summary>It sends no reports, and may still hold work.</summary>
    Silent,

    /// <summary>It has been silent for its timeout, and has lost its work.</summary>
    Gone,
}

internal enum ServiceState
{
    Working,

    /// <summary>An instance works, but one has a problem, or too few work.</summary>
    Degraded,

    /// <summary>No instance works.</summary>
    Down,

    /// <summary>No instance works, but not for long yet: a node or the service has just restarted.</summary>
    Unknown,
}

/// <summary>An instance's report without its tables. It travels between nodes as JSON.</summary>
internal sealed record ReportedInstance(ServiceId Service, string Id, InstanceReport Report, string? User = null);

/// <param name="Id">The instance.</param>
/// <param name="Report">Its last report.</param>
/// <param name="AgeMs">The time since that report, without outages.</param>
/// <param name="HasExpired">Whether it has been silent for its timeout.</param>
internal sealed record KnownInstance(string Id, InstanceReport Report, long AgeMs, bool HasExpired)
{
    /// <summary>An instance reports every two seconds. This outlasts a change of node, and a quick restart.</summary>
    public const long SilentAfterMs = 15_000;

    public IReadOnlyList<KnownCircuit> Circuits { get; init; } = [];

    /// <summary>One circuit for each activity: the worst among the spaces that the instance serves.</summary>
    public IEnumerable<KnownCircuit> WorstCircuits =>
        Circuits.GroupBy(each => each.Activity.Name, (_, circuits) => circuits.MaxBy(each => (each.HoldsCalls, each.Circuit.IsOpen))!);

    /// <summary>The parts with a problem that needs an operator, the worst first.</summary>
    public IEnumerable<(PartReport Part, ProblemCause Cause)> Problems =>
        from part in Report.Parts
        let cause = part.Cause is null ? null : Words.Find<ProblemCause>(part.Cause)
        where cause > ProblemCause.Check && part.IsTakenOver != true
        orderby cause descending
        select (part, cause.Value);

    public InstanceState State => this switch
    {
        { HasExpired: true } => InstanceState.Gone,
        { AgeMs: >= SilentAfterMs } => InstanceState.Silent,
        _ when Report.Stage != Words.Of(InstanceStage.Running) => InstanceState.Stopping,
        _ when Problems.Any(each => each.Cause > ProblemCause.Work) => InstanceState.Failing,
        _ => Problems.Any() || Circuits.Any(each => each.HoldsCalls) ? InstanceState.Degraded : InstanceState.Working,
    };

    public bool Works => State is InstanceState.Working or InstanceState.Degraded;

    public bool Reports => State is not (InstanceState.Silent or InstanceState.Gone);
}

/// <param name="Id">The service.</param>
/// <param name="Instances">Those that have reported lately.</param>
/// <param name="WithoutWorkMs">The time since a working instance has reported, or since this node has learned of the service.</param>
/// <param name="TooFewMs">The same for as many working instances as the service has declared.</param>
internal sealed record KnownService(ServiceId Id, IReadOnlyList<KnownInstance> Instances, long WithoutWorkMs, long TooFewMs = 0)
{
    /// <summary>Whether another warning says more exactly why a part's work makes no progress, as that of a dead letter does.</summary>
    public Func<ServiceId, PartReport, bool> HasOtherWarning { get; init; } = (_, _) => false;

    public int Working => Instances.Count(each => each.Works);

    /// <summary>The highest declaration among the instances that report. So a lower number holds once it is deployed everywhere.</summary>
    public int MinInstances => Instances.Where(each => each.Reports).Max(each => each.Report.MinInstances) ?? 1;

    public bool HasTooFew => Working > 0 && Working < MinInstances && TooFewMs >= KnownInstance.SilentAfterMs;

    public ServiceState State
    {
        get
        {
            if (Working == 0)
            {
                return WithoutWorkMs >= KnownInstance.SilentAfterMs ? ServiceState.Down : ServiceState.Unknown;
            }

            var hasProblem = Instances.Any(each => each.State is InstanceState.Degraded or InstanceState.Failing or InstanceState.Silent);
            return hasProblem || HasTooFew ? ServiceState.Degraded : ServiceState.Working;
        }
    }

    /// <summary>
    /// The instances that a warning names. The work of one that is gone has moved, and a platform replaces it under a new ID. So it
    /// matters only while instances are missing, and only if that began with its silence.
    /// </summary>
    public IEnumerable<KnownInstance> Faulty
    {
        get
        {
            var missesInstances = Working < MinInstances && TooFewMs >= KnownInstance.SilentAfterMs;
            return Instances.Where(each => each.State switch
            {
                InstanceState.Silent => true,
                InstanceState.Gone => missesInstances && each.AgeMs - TooFewMs < 2 * KnownInstance.SilentAfterMs,
                InstanceState.Stopping => false,
                _ => ProblemsOf(each).Any(),
            });
        }
    }

    /// <summary>The problems of an instance that no other warning covers.</summary>
    public IEnumerable<(PartReport Part, ProblemCause Cause)> ProblemsOf(KnownInstance instance) => instance.Problems
        .Where(problem => problem.Cause > ProblemCause.Work || !(IsHeldUp(problem.Part) || HasOtherWarning(Id, problem.Part)));

    /// <summary>
    /// Whether a warning of this service explains why a table fails or is silent. A service that is down may have no instance left that
    /// names its tables, so it explains each silent one until it is back or retired.
    /// </summary>
    public bool Explains(string table, bool isSilent) => (isSilent && State == ServiceState.Down)
        || Faulty.Any(instance => instance.Report.Parts.Any(
            part => part.Kind == Words.Of(PartKind.Table) && part.Name == table && (part.Cause is not null || !instance.Reports)));

    /// <summary>Work also stalls if the instance that holds it is silent or fails. The warning then names only that instance.</summary>
    private bool IsHeldUp(PartReport stalled)
    {
        return Instances.Any(each => each.State == InstanceState.Silent ? each.Report.Parts.Any(IsSame) : each.Reports && Fails(each));

        bool Fails(KnownInstance instance) => instance.Problems.Any(each => each.Cause > ProblemCause.Work && IsSame(each.Part));

        bool IsSame(PartReport part) => part.Kind == stalled.Kind && part.Name == stalled.Name;
    }
}
