using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>Drives this node's replicas, its beats and the balancer, for as long as there are spaces.</summary>
internal sealed class SpaceTicks(
    PlanView plans,
    LocalReplicas replicas,
    SpaceReadiness readiness,
    BeatSender beats,
    Relay relay,
    PauseWatch pauses,
    RunningTask balancing,
    ILoggingAdapter logger)
{
    /// <summary>While a space is created or moved.</summary>
    private const int BusyTickMs = 100;

    public Task<NextRun> TickAsync(CancellationToken cancellation)
    {
        replicas.Tick(cancellation);
        readiness.Update();
        var plan = plans.Current;
        if (plan.Spaces.Count > 0)
        {
            beats.SendIfDue(replicas.FollowsConfirmedPlan);
        }

        relay.AbortWithLostNodes();
        if (plan is { Spaces: [], Draining: [] } && replicas.IsClean)
        {
            return Task.FromResult(NextRun.WhenWoken);
        }

        pauses.CheckAsync().Observe("the check for a pause", logger);
        balancing.Wake();
        var isBusy = plan.Spaces.Any(space => space.Layout.Stage != SpaceStage.Settled);
        return Task.FromResult(NextRun.After(TimeSpan.FromMilliseconds(isBusy ? BusyTickMs : BeatSender.BeatMs)));
    }

    /// <summary>Called when the node has stopped. Completes when all replicas have closed their files.</summary>
    public async Task EndAsync(Task lastTick)
    {
        await lastTick;
        relay.AbortWith(_ => true);
        await replicas.RetireAllAsync();
    }
}
