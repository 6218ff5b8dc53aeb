using System.Collections.Concurrent;
using ActorCluster.Admission;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Replication.Peers;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>A node's features, and the services that hold the application's definitions for them.</summary>
internal sealed record NodeDefinition(
    IReadOnlyList<Feature> Features, OperationCatalog Operations, ServiceSet Services, ValueSerializer Values);

/// <summary>The node in this process: the replicas that it hosts, and the parts that they share.</summary>
internal sealed class LocalNode
{
    private readonly ConcurrentDictionary<Replica, bool> _running = [];
    private readonly NodeDefinition _definition;

    /// <param name="settings">The node's settings, which are also those of the default space's replica.</param>
    /// <param name="system">An actor system created with <see cref="AkkaConfiguration"/>.</param>
    /// <param name="platform">The disk, the network and the clock.</param>
    /// <param name="definition">The features, and what the application has defined for them.</param>
    public LocalNode(NodeSettings settings, ActorSystem system, NodePlatform platform, NodeDefinition definition)
    {
        Settings = settings;
        System = system;
        Time = new SchedulerTime(system.Scheduler);
        Platform = platform;
        Peers = platform.Connect(system);
        _definition = definition;
        Checkup = new NodeCheckup(settings, () => platform.Disk.SpaceOf(settings.DataDirectory), platform.UpkeepTime, system.Log)
        {
            OtherWarnings = () => Default.Check(),
            HasLog = () => Default.View.Member.Last.Value > 0,
        };
        Fence = new(settings.DataDirectory);
        Heap = new(settings.Memory.StateBytes);
        Buffers = new(settings.Memory.BufferBytes);
        Uploads = new UploadMemory(settings.Memory.TransferBytes, Time);
        Subscribers = new MemoryBudget(settings.Memory.TransferBytes, Time);
    }

    public NodeSettings Settings { get; }

    public ActorSystem System { get; }

    /// <inheritdoc cref="SchedulerTime"/>
    public TimeProvider Time { get; }

    public NodePlatform Platform { get; }

    public PeerAccess Peers { get; }

    public IReadOnlyList<Feature> Features => _definition.Features;

    public OperationCatalog Operations => _definition.Operations;

    /// <summary>The services that a node has once, whatever spaces it holds.</summary>
    public ServiceSet Services => _definition.Services;

    /// <summary>Converts the application's values.</summary>
    public ValueSerializer Values => _definition.Values;

    /// <summary>Monitors the node's folder, disk and certificates.</summary>
    public NodeCheckup Checkup { get; }

    public WriteFence Fence { get; }

    public HeapBudget Heap { get; }

    public BufferBudget Buffers { get; }

    /// <summary>The memory budget for large requests while they arrive.</summary>
    public UploadMemory Uploads { get; }

    /// <summary>The memory budget for events on their way to subscribers.</summary>
    public MemoryBudget Subscribers { get; }

    /// <summary>The replica of the default space, whose log also holds the members, the users and the plan of the other spaces.</summary>
    public Replica Default { get => field ?? throw new InvalidOperationException("the node is not started yet"); private set; }

    /// <summary>The replicas that run now. A sleeping space has none.</summary>
    public IEnumerable<Replica> Replicas => _running.Keys;

    /// <summary>Starts a replica with all features. The default space's must be the first.</summary>
    public Replica Start(ReplicaSetup setup)
    {
        var replica = new Replica(this, setup);
        if (replica.IsDefault)
        {
            Default = replica;
        }

        replica.Start();
        _running[replica] = true;
        replica.Scope.OnStop(() => _running.TryRemove(replica, out _));
        return replica;
    }

    /// <inheritdoc cref="Audit.AuditWriter.FlushAsync"/>
    public Task FlushAuditAsync() => Task.WhenAll(Replicas.Select(replica => replica.AuditWriter.FlushAsync()));

    /// <summary>Transfers the leadership of every log that this node leads.</summary>
    public Task StepAsideAsync() => Task.WhenAll(Replicas.Select(replica => replica.Control.StepAsideAsync()));
}
