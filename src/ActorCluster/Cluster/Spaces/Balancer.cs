using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;
using ActorCluster.Spaces.Transport;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>At the default log's leader, records the decisions of <see cref="Placement"/>. The spaces' leaders carry them out.</summary>
internal sealed class Balancer(PlanView plans, NodeBeats beats, ReplicaGroup cluster, SpaceSettings settings, ILoggingAdapter logger)
{
    private (SpacePlan? Plan, PlacementNode[] Nodes) _balanced = (null, []);

    public async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var plan = plans.Current;
        var nodes = beats.NodesOf(plan);
        if (!beats.IsComplete || (plan == _balanced.Plan && nodes.SequenceEqual(_balanced.Nodes)))
        {
            return NextRun.WhenWoken;
        }

        plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
        nodes = beats.NodesOf(plan);
        foreach (var gone in plan.Draining.Where(name => cluster.Members.Find(name) is null))
        {
            await plans.ChangeAsync(new SetDraining(gone.Name, IsDraining: false), cancellation);
        }

        var next = Placement.Next([.. plan.Spaces.Where(space => !IsStalled(space))], nodes, cluster.ClusterId, settings.MaxMoves);
        await Task.WhenAll(next.Select(RecordAsync));
        _balanced = next.Count == 0 && !plan.Spaces.Any(space => space.Layout.Cluster != cluster.ClusterId) ? (plan, nodes) : (null, []);
        return NextRun.WhenWoken;
    }

    /// <summary>A space whose backup is missing waits for an operator. It must not use up the turns of the other new spaces.</summary>
    private bool IsStalled(Space space) => space.Layout is { Stage: SpaceStage.Restoring } layout && layout.Cluster == cluster.ClusterId
        && layout.Replicas.All(seat => beats.Of(seat.Node, layout.Group) is { Role: "failed" });

    private async Task RecordAsync(Space space)
    {
        if (await plans.TryPlaceAsync(space, space.Layout) && space.Layout.Stage != SpaceStage.Settled)
        {
            logger.Info("Space {0} goes to {1}", space.Name, string.Join(", ", space.Layout.Replicas.Select(each => each.Node)));
        }
    }
}
