using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>The machine as a node sees it. Timers and the time of day come from the actor system's scheduler.</summary>
/// <param name="Disk">Holds the replicas' folders.</param>
/// <param name="Connect">Connects an actor system to those of the other nodes.</param>
/// <param name="UpkeepTime">Times scrubs, repairs and the sleep of spaces, which must not follow a skip of the time of day.</param>
/// <param name="Random">The source of the rules' seeds.</param>
internal sealed record NodePlatform(INodeDisk Disk, Func<ActorSystem, PeerAccess> Connect, TimeProvider UpkeepTime, Random Random)
{
    public static NodePlatform OfProcess { get; } = new(new LocalDisk(), PeerAccess.ByRemoting, TimeProvider.System, Random.Shared)
    {
        Wake = InFlightRequests.WakeAfterQueuedWork,
        QueueUrgent = work => UrgentWork.OfProcess.Queue(static run => run(), work, preferLocal: false),
    };

    /// <summary>Runs work after all that is queued already.</summary>
    public Action<Action> Queue { get; init; } = work => ThreadPool.UnsafeQueueUserWorkItem(static run => run(), work, preferLocal: false);

    /// <summary>Like <see cref="Queue"/>, but a long queue delays the work only briefly.</summary>
    public Action<Action> QueueUrgent { get => field ?? Queue; init; }

    /// <summary>Tells the role's actor that requests are waiting. If null, the actor is told at once.</summary>
    public Action<IActorRef>? Wake { get; init; }

    /// <summary>The heap that each replica may fill with committed entries that wait to be applied.</summary>
    public long MaxBacklogBytes { get; init; } = HeapLimit.Bytes / 12;
}
