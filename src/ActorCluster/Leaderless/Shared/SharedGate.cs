using ActorCluster.Core.Storage;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Shared;

/// <summary>
/// /user/shared: hands everything on to <see cref="SharedActor"/>, which it starts with the first message, of this node's users or of
/// another node. If there are shared data on the disk it starts a moment after the node, which has better things to do at its start. A node
/// that has none pays for nothing else.
/// </summary>
internal sealed class SharedGate(SharedParts parts, HeapTally heap) : UntypedActor, IWithTimers
{
    public const string Name = "shared";
    public const string Path = $"/user/{Name}";

    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(1);

    private IActorRef? _actor;
    private bool _isRegistered;

    public ITimerScheduler Timers { get; set; } = null!;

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
        else if (message is not SharedProbe)
        {
            (_actor ?? Start()).Forward(message);
        }
        else if (!parts.HasFailed && SharedStore.IsUsedBy(Context.System))
        {
            Sender.Tell(new SharedCopy(File.Exists(parts.File), parts.Counts));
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
}
