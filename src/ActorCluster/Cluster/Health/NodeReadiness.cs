using ActorCluster.Spaces;

namespace ActorCluster.Health;

/// <summary>Decides whether a node serves and counts toward all its majorities, so that the next node can be stopped.</summary>
/// <param name="log">The replica that is asked.</param>
/// <param name="group">Its members.</param>
/// <param name="spaces">Null for the replica of a named space.</param>
internal sealed class NodeReadiness(IReplica log, ReplicaGroup group, SpaceReadiness? spaces)
{
    private const string Advice = ". A load balancer should probe /readyz?exclude=replicas";

    /// <summary>Returns a feature's reason why clients must not be sent to the node.</summary>
    public Func<string?> Objection { get; init; } = () => null;

    /// <summary>Why the node does not serve clients; null if it does.</summary>
    public async Task<string?> ServingProblemAsync(CancellationToken cancellation) =>
        Objection() ?? await HealthApi.ProblemAsync(log, cancellation);

    /// <summary>Why the node is not ready; null if it is.</summary>
    public async Task<string?> ProblemAsync(CancellationToken cancellation)
    {
        if (await ServingProblemAsync(cancellation) is { } problem)
        {
            return problem;
        }

        var members = group.Members;
        if (members.IsLearner(group.Self) && members.Find(group.Self) is { IsToVote: true })
        {
            return "this member does not vote yet" + Advice;
        }

        return spaces is not null && await spaces.ProblemAsync(cancellation) is { } lag ? lag + Advice : null;
    }
}
