using ActorCluster.Settings;
using ActorCluster.Spaces.Transport;
using Akka.Event;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Has the plan replace a failed replica of this node with an empty one.</summary>
internal sealed class ReplicaReplacement(PlanView plans, NodeBeats beats, RepairSettings settings, ILoggingAdapter logger)
{
    /// <summary>
    /// Whether a failed replica should give way to an empty one. That needs the others' majority; without it, the damaged data may be the
    /// best that is left. A replica that has recorded a refusal knows more than its leader, and waits for an operator.
    /// </summary>
    public bool IsReplaceable(HostedSpace hosted, NodeFailureKind kind)
    {
        var layout = hosted.Space.Layout;
        if (!plans.IsServed(layout))
        {
            return kind is NodeFailureKind.Refused;
        }

        var isUseless = kind is NodeFailureKind.Damaged or NodeFailureKind.Removed
            || (kind is NodeFailureKind.Refused && hosted.Folder.Refusal is null);
        return isUseless && settings.IsAutomatic
            && beats.LeaderOf(layout) is { } leader && leader != hosted.Seat.Node;
    }

    public async Task ReplaceAsync(HostedSpace hosted)
    {
        var space = hosted.Space;
        if (await plans.TryPlaceAsync(space, space.Layout.WithoutFailed(hosted.Seat)))
        {
            logger.Warning("This node's replica of space {0} is replaced with a new one.", space.Name);
        }
    }
}
