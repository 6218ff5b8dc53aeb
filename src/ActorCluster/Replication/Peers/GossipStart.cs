using ActorCluster.Machine;
using Akka.Actor;

namespace ActorCluster.Replication;

/// <summary>
/// Joins gossip as the first seed node. That node starts a gossip of its own if no other answers within a few seconds, and two gossips
/// never merge, so shared data would stay apart. For example: n1 restarts at a new IP address, and the others cannot answer for half a
/// minute, because DNS still has the old one. So this actor joins only once another seed node has answered, or a leader is known.
/// </summary>
internal sealed class GossipStart(IReadOnlyList<Address> seeds) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(250);

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(LeadershipChanged));
        Timers.StartPeriodicTimer(nameof(AskSeeds), new AskSeeds(), TimeSpan.Zero, AskAgain);
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AskSeeds:
                foreach (var other in seeds.Skip(1))
                {
                    Context.ActorSelection(new RootActorPath(other) / "user").Tell(new Identify(null), Self);
                }

                break;
            case ActorIdentity { Subject: not null } or LeadershipChanged { Leader: not null }:
                Akka.Cluster.Cluster.Get(Context.System).JoinSeedNodes(seeds);
                Context.Stop(Self);
                break;
            case ActorIdentity or LeadershipChanged:
                // The question was not delivered, or there is still no leader.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private sealed record AskSeeds;
}
