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

    /// <summary>An instance works, and this or another one has a problem.</summary>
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

    /// <summary>The parts with a problem that needs an operator, the worst first.</summary>
    public IEnumerable<(PartReport Part, ProblemCause Cause)> Problems =>
        from part in Report.Parts
        let cause = part.Cause is null ? null : Words.Find<ProblemCause>(part.Cause)
        where cause > ProblemCause.Check
        orderby cause descending
        select (part, cause.Value);

    public InstanceState State => this switch
    {
        { HasExpired: true } => InstanceState.Gone,
        { AgeMs: >= SilentAfterMs } => InstanceState.Silent,
        _ when Report.Stage != Words.Of(InstanceStage.Running) => InstanceState.Stopping,
        _ when Problems.Any(each => each.Cause > ProblemCause.Work) => InstanceState.Failing,
        _ => Problems.Any() ? InstanceState.Degraded : InstanceState.Working,
    };

    public bool Works => State is InstanceState.Working or InstanceState.Degraded;

    public bool Reports => State is not (InstanceState.Silent or InstanceState.Gone);
}

/// <param name="Id">The service.</param>
/// <param name="Instances">Those that have reported lately.</param>
/// <param name="WithoutWorkMs">The time since a working instance has reported, or since this node has learned of the service.</param>
internal sealed record KnownService(ServiceId Id, IReadOnlyList<KnownInstance> Instances, long WithoutWorkMs)
{
    public ServiceState State
    {
        get
        {
            if (!Instances.Any(each => each.Works))
            {
                return WithoutWorkMs >= KnownInstance.SilentAfterMs ? ServiceState.Down : ServiceState.Unknown;
            }

            return Instances.Any(NeedsAttention) ? ServiceState.Degraded : ServiceState.Working;
        }
    }

    /// <summary>An instance that is gone needs none: its work has moved, and a platform replaces it under a new ID.</summary>
    public static bool NeedsAttention(KnownInstance instance) =>
        instance.State is InstanceState.Degraded or InstanceState.Failing or InstanceState.Silent;
}
