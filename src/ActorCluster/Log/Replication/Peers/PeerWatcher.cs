using ActorCluster.Core;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;

namespace ActorCluster.Replication.Peers;

/// <summary>
/// Reports the other members' addresses and lost connections to the member's actor, as gossip and remoting see them. These are hints; no
/// decision depends on them. The leader's watcher also removes dead non-members from gossip, because gossip cannot converge while a node is
/// unreachable.
/// </summary>
internal sealed class PeerWatcher(PeerDirectory peers, IActorRef member) : UntypedActor, IWithTimers
{
    /// <summary>
    /// Long enough for a leader's configuration to be committed, and for a running removed member to learn of it and leave gossip.
    /// </summary>
    private static readonly TimeSpan ForgetsAfter = TimeSpan.FromSeconds(5);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly bool _isOfSpace = LogScope.Of(Context).Space is not null;
    private HashSet<NodeId> _members = [];
    private HashSet<UniqueAddress> _gone = [];

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Seeds or Members or ThisActorSystemQuarantinedEvent when _isOfSpace:
                // The default log alone decides who belongs to the cluster.
                break;
            case Seeds seeds when _cluster.Settings.SeedNodes.IsEmpty:
                _cluster.JoinSeedNodes(seeds.Addresses);
                break;
            case Seeds:
                // The settings already name seed nodes.
                break;
            case Members told:
                Follow(told.Names);
                break;
            case ForgetGone:
                Forget();
                break;
            case ThisActorSystemQuarantinedEvent quarantined when CoordinatedShutdown.Get(Context.System).ShutdownReason is null:
                member.Tell(new MemberMessage.Quarantined(quarantined.RemoteAddress));
                break;
            case ThisActorSystemQuarantinedEvent:
                // This node is already shutting down.
                break;
            case ClusterEvent.MemberRemoved removed:
                Lost(removed.Member.Address);
                break;
            case ClusterEvent.UnreachableMember unreachable:
                Lost(unreachable.Member.Address);
                break;
            case DisassociatedEvent disassociated:
                Lost(disassociated.RemoteAddress);
                break;
            case ClusterEvent.MemberJoined or ClusterEvent.MemberWeaklyUp or ClusterEvent.MemberUp:
                Found(((ClusterEvent.IMemberEvent)message).Member);
                break;
            case ClusterEvent.IMemberEvent:
                // A node that leaves has no new address.
                break;
            case ClusterEvent.ReachableMember reachable:
                Found(reachable.Member);
                break;
            case ClusterEvent.IReachabilityEvent:
                // About data centres, which are not used.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>
    /// The seed nodes of gossip; the first one may start it. They are the members' addresses in the settings, or in the log if the settings
    /// name no other member.
    /// </summary>
    public sealed record Seeds(IReadOnlyList<Address> Addresses) : INoSerializationVerificationNeeded;

    /// <summary>The members; null if this node is not the leader.</summary>
    public sealed record Members(HashSet<NodeId>? Names) : INoSerializationVerificationNeeded;

    private sealed record ForgetGone;

    private void Follow(HashSet<NodeId>? members)
    {
        _gone = [];
        _members = members ?? [];
        if (members is null)
        {
            Timers.Cancel(nameof(ForgetGone));
        }
        else
        {
            Timers.StartPeriodicTimer(nameof(ForgetGone), new ForgetGone(), ForgetsAfter);
        }
    }

    /// <summary>
    /// Downs nodes that are unreachable at two checks in a row, and either are not members or have moved to another address.
    /// </summary>
    private void Forget()
    {
        var state = _cluster.State;
        var heard = state.Members.Except(state.Unreachable).ToList();
        HashSet<UniqueAddress> gone = [.. state.Unreachable.Where(lost => IsGone(lost, heard)).Select(lost => lost.UniqueAddress)];
        foreach (var dead in gone.Where(_gone.Contains).Order())
        {
            _cluster.Down(dead.Address);
        }

        _gone = gone;
    }

    // Downing affects every process at an address. A reachable new process at that address replaces the dead one without help.
    private bool IsGone(Member lost, IReadOnlyList<Member> heard) =>
        NameOf(lost) is { } name
        && heard.All(other => other.Address != lost.Address)
        && (!_members.Contains(name) || heard.Any(other => NameOf(other) == name));

    private void Found(Member found)
    {
        if (NameOf(found) is { } name && found.Address != _cluster.SelfAddress)
        {
            member.Tell(new MemberMessage.PeerFound(name, found.Address));
        }
    }

    private static NodeId? NameOf(Member member) =>
        member.Roles.FirstOrDefault(role => role.StartsWith(AkkaConfiguration.RolePrefix, StringComparison.Ordinal)) is { } role
            ? new NodeId(role[AkkaConfiguration.RolePrefix.Length..])
            : null;

    private void Lost(Address address)
    {
        if (peers.PeerAt(address) is { } peer)
        {
            member.Tell(new MemberMessage.PeerLost(peer));
        }
    }
}
