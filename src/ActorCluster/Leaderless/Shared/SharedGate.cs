using ActorCluster.Core.Storage;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Shared;

/// <summary>
/// /user/shared: hands everything on to <see cref="SharedActor"/>, which it starts with the first message, of this node's users or of
/// another node. If there are shared data on the disk it starts a moment after the node, which has better things to do at its start. A node
/// that has none pays for nothing else.
/// </summary>
internal sealed class SharedGate(SharedParts parts, HeapTally heap) : UntypedActor, IWithTimers, IWithUnboundedStash
{
    public const string Name = "shared";
    public const string Path = $"/user/{Name}";

    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MembersPollInterval = TimeSpan.FromMilliseconds(50);

    private IActorRef? _actor;
    private bool _isRegistered;

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    /// <summary>A lone node must refuse a missing copy. Only its log tells that it is alone, and a new file hides the loss.</summary>
    private bool AwaitsMembers => _actor is null && parts is { KnowsMembers: false, HasOtherMembers: false, IsMissing: true };

    /// <summary>The gate of the member at an address.</summary>
    public static string PathAt(ActorSystem system, HostPort remoting)
    {
        var own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        return $"{MemberAddress.Of(own.Protocol, own.System, remoting)}{Path}";
    }

    protected override void PreStart()
    {
        if (File.Exists(parts.File) || parts.IsMissing)
        {
            // Other nodes send at once what this one lacks.
            ReplicatorSerializers.Register((ExtendedActorSystem)Context.System);
            _isRegistered = true;
            Timers.StartSingleTimer(nameof(SharedHello), new SharedHello(), StartDelay);
        }
    }

    protected override void OnReceive(object message)
    {
        if (message is SharedHello && Sender.Path.Address.HasGlobalScope)
        {
            parts.WasGreeted = true;
        }

        if (message is SharedStore.DiskChanged disk)
        {
            parts.IsDiskFailing = disk.IsFailing;
        }
        else if (message is SharedStore.Grown grown)
        {
            heap.Add(HeapKind.SharedData, grown.Bytes);
        }
        else if (message is PollMembers)
        {
            Stash.UnstashAll();
        }
        else if (message is not SharedProbe)
        {
            ForwardOrHold(message);
        }
        else if (!parts.HasFailed && SharedStore.IsUsedBy(Context.System))
        {
            Sender.Tell(new SharedCopy(File.Exists(parts.File), parts.Counts));
        }
    }

    private void ForwardOrHold(object message)
    {
        if (Stash.NonEmpty)
        {
            // A message must not overtake the held ones.
            Stash.Stash();
        }
        else if (AwaitsMembers)
        {
            Stash.Stash();
            Timers.StartSingleTimer(nameof(PollMembers), new PollMembers(), MembersPollInterval);
        }
        else
        {
            (_actor ?? Start()).Forward(message);
        }
    }

    private IActorRef Start()
    {
        if (!_isRegistered)
        {
            ReplicatorSerializers.Register((ExtendedActorSystem)Context.System);
        }

        Context.System.EventStream.Subscribe(Self, typeof(SharedStore.DiskChanged));
        Context.System.EventStream.Subscribe(Self, typeof(SharedStore.Grown));
        return _actor = Context.ActorOf(SharedActor.Props(parts), "data");
    }

    private sealed record PollMembers : INoSerializationVerificationNeeded;
}
