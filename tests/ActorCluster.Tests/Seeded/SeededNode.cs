using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Health;
using ActorCluster.Journal.Segments;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Tests.Snapshots;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace ActorCluster.Tests.Seeded;

/// <summary>One member of a seeded cluster: its disk, and the process that runs it now, if one does.</summary>
internal sealed class SeededNode
{
    private static readonly BootstrapSetup s_setup = BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(Driven).WithFallback(NodeSettingsReader.Reference()));

    private readonly SeededLoop _loop;
    private readonly SeededNetwork _network;
    private NodeSettings _settings;
    private int _takenBack;

    /// <param name="loop">What runs it.</param>
    /// <param name="network">Where the others are.</param>
    /// <param name="deployment">HOCON of the cluster.</param>
    /// <param name="name">Which member it is.</param>
    /// <param name="lookup">What a majority of the cluster says.</param>
    public SeededNode(SeededLoop loop, SeededNetwork network, Config deployment, NodeId name, Func<KnownCluster> lookup)
    {
        (_loop, _network, Name, Lookup) = (loop, network, name, lookup);
        _settings = NodeSettings.Read(deployment, name) with { CreatesCluster = true };
        MemberId = Info.Id;
        Disk = new SeededDisk(name.Name);
        Snapshots = new SeededFolder(name.Name);
    }

    public NodeId Name { get; }

    /// <summary>What the configuration says of it where it is a founder.</summary>
    public MemberInfo Info => _settings.Self.Info;

    /// <summary>Its id in the configuration.</summary>
    public ulong MemberId { get; private set; }

    /// <summary>It is no member: it never was one, or it has learned that it is none any more. It does not start.</summary>
    public bool IsOut { get; set; }

    /// <summary>What is on its disk is not what it should be: it must stop, and says so in its log.</summary>
    public bool HasWrongData { get; set; }

    /// <summary>The names of its files that the run has damaged. It may log errors about those.</summary>
    public List<string> DamagedFiles { get; } = [];

    public SeededDisk Disk { get; private set; }

    public SeededFolder Snapshots { get; private set; }

    /// <summary>What a majority of the cluster says to this node, should it have to ask.</summary>
    public Func<KnownCluster> Lookup { get; set; }

    public ClusterNode? Running { get; private set; }

    public SeededProcess? Process { get; private set; }

    /// <summary>Commands of its clients that went to another leader, because theirs was lost.</summary>
    public int TakenBack => _takenBack + (Running?.Replica.Log.Requests.ResentCommands ?? 0);

    /// <summary>Counts its processes.</summary>
    public int Lives { get; private set; }

    /// <summary>Counts those that found a journal which ends before the founding.</summary>
    public int HalfFounded { get; private set; }

    public bool IsUp => Running is not null;

    /// <summary>Puts an actor system into the hands of the loop.</summary>
    public static BootstrapSetup Setup => s_setup;

    /// <summary>The sagas that it knows.</summary>
    public IReadOnlyList<SagaDefinition> Sagas { get; set; } = [];

    /// <summary>The features of its next process.</summary>
    public IReadOnlyList<Feature> Features { get; set; } = ActorCluster.Hosting.FeatureList.All;

    /// <summary>By how much its wall clock is ahead of the world's.</summary>
    public TimeSpan WallOffset { get; init; }

    /// <summary>Whether it scrubs and repairs its snapshots.</summary>
    public bool Repairs { get; init; }

    /// <summary>Names the folder of its next process, where there is one.</summary>
    public Func<string>? Folder { get; set; }

    /// <summary>Hears of each process that has begun.</summary>
    public Action? Started { get; set; }

    /// <summary>Hears of each process that is about to end.</summary>
    public Action? Crashed { get; set; }

    /// <summary>The database of the present process's read models has failed.</summary>
    public bool HasReadModelFailed { get; set; }

    public NodeStatus? Status => Running?.Replica.Status();

    /// <summary>Where the present process is found by the others.</summary>
    public SeededEndpoint? Endpoint { get; private set; }

    /// <summary>The part of the configuration that puts a system into the hands of the loop.</summary>
    private static string Driven
    {
        get
        {
            var dispatcher = $$"""{ type = "{{typeof(SeededDispatcherConfigurator).AssemblyQualifiedName}}" }""";
            return $$"""
                akka {
                  loggers = []
                  loglevel = WARNING
                  stdout-loglevel = OFF
                  scheduler.implementation = "{{typeof(SeededScheduler).AssemblyQualifiedName}}"
                  actor {
                    provider = local
                    default-dispatcher {{dispatcher}}
                    read-model-dispatcher {{dispatcher}}
                    internal-dispatcher {{dispatcher}}
                    default-blocking-io-dispatcher {{dispatcher}}
                    default-mailbox.mailbox-type = "{{typeof(SeededMailbox).AssemblyQualifiedName}}"
                    mailbox.unbounded-queue-based.mailbox-type = "{{typeof(SeededMailbox).AssemblyQualifiedName}}"
                    mailbox.unbounded-deque-based.mailbox-type = "{{typeof(SeededDequeMailbox).AssemblyQualifiedName}}"
                  }
                  persistence {
                    dispatchers.default-plugin-dispatcher {{dispatcher}}
                    journal.plugin = "akka.persistence.journal.seeded"
                    journal.seeded.class = "{{typeof(SeededJournal).AssemblyQualifiedName}}"
                  }
                  # The process is ended by the run.
                  coordinated-shutdown.run-by-actor-system-terminate = off
                }
                """;
        }
    }

    public void Start()
    {
        Lives++;
        HalfFounded += Disk.Stored.Count > 0 && Disk.Stored.All(stored => stored.Event is JournalEvent.Started) ? 1 : 0;
        HasReadModelFailed = false;
        _settings = Folder is null ? _settings : _settings with { DataDirectory = Folder() };
        _settings = Repairs ? _settings : _settings with { Repair = RepairSettings.Off };
        var process = new SeededProcess(_loop, Name.Name, new Random(_loop.Random.Next()), Disk) { WallOffset = WallOffset };
        _loop.Trace.Say(Name.Name, "starts");
        Process = process;
        Snapshots.ReadSegment = path => Disk.FolderOf(Path.GetFileName(Path.GetDirectoryName(path))!).BytesOf(Path.GetFileName(path));
        var logs = new SegmentLogs(Disk.LogOf);
        Running = process.Start(() =>
        {
            var system = (ExtendedActorSystem)ActorSystem.Create(_settings.ClusterName, s_setup.And(logs));
            Endpoint = new SeededEndpoint(_network, system, Address);
            var witness = system.SystemActorOf(Props.Create(() => new ErrorWitness(this, process)), "witness");
            system.EventStream.Subscribe(witness, typeof(Error));
            var peers = new PeerAccess(Endpoint.ActorAt, Watcher: null);
            var features = ActorCluster.Hosting.FeatureList.Of(_settings, Sagas, [], ValueSerializer.Default);
            var platform = new NodePlatform(new InstantDisk(), _ => peers, new SchedulerTime(system.Scheduler), process.Random)
            {
                Queue = work => process.Context.Post(_ => work(), null),
            };
            var node = new LocalNode(_settings, system, platform, features with { Features = [.. Features.Where(IsSimulated)] });
            var replica = node.Start(new(_settings, LogScope.Of(system), peers, Snapshots, platform.Disk.Claim(_settings))
            {
                Lookup = (_, _) => Task.FromResult(Lookup()),
            });
            return new ClusterNode(replica);
        });
        Started?.Invoke();
    }

    /// <summary>The process ends at once; nobody is told but by the network.</summary>
    public void Crash() => Crash(mayLosePower: true);

    /// <inheritdoc cref="Crash()"/>
    public void Crash(bool mayLosePower)
    {
        if (Process is not { } process)
        {
            return;
        }

        _loop.Trace.Say(Name.Name, "crashes");
        Crashed?.Invoke();
        _takenBack = TakenBack;
        process.Crash();
        Disk.Crash(_loop, mayLosePower);
        Snapshots.Crash(_loop.Random);
        _network.Gone(Endpoint!);
        (Running, Process, Endpoint) = (null, null, null);
    }

    /// <summary>It is a member no more, and its process ends for good.</summary>
    public void Leave()
    {
        IsOut = true;
        Crash();
    }

    /// <summary>Where the others expect its messages to come from.</summary>
    public Address Address => MemberAddress.Of(_settings, _settings.Self.Remoting);

    /// <summary>An empty disk, and the cluster that it is to join; it has left, or never ran.</summary>
    public void BeginAnew(ulong id, KnownCluster cluster)
    {
        (IsOut, HasWrongData, MemberId, Lookup) = (false, false, id, () => cluster);
        _settings = _settings with { Join = [_settings.Self.Client] };
        Disk = new SeededDisk(Name.Name) { Profile = Disk.Profile };
        Snapshots = new SeededFolder(Name.Name);
    }

    /// <summary>A disk that is not its own last one takes the place of its disk; it does not run.</summary>
    public void Replace(SeededDisk disk, SeededFolder snapshots) => (Disk, Snapshots, HasWrongData) = (disk, snapshots, true);

    /// <summary>The simulation has no gossip, no machine to watch, and no charts.</summary>
    private bool IsSimulated(Feature feature) => feature switch
    {
        ActorCluster.Shared.SharedFeature or MonitoringFeature or ActorCluster.Upkeep.DiskCareFeature => false,
        ActorCluster.Hosting.Dashboard.DashboardFeature => false,
        ActorCluster.Upkeep.RepairFeature => _settings.Repair.IsAutomatic,
        _ => true,
    };

    /// <summary>No error may be logged while nothing has gone wrong with the node's disk or with its database.</summary>
    private sealed class ErrorWitness(SeededNode node, SeededProcess process) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var error = (Error)message;
            process.Loop.Trace.Say(node.Name.Name, $"ERROR {error.Message}");
            if (!node.DamagedFiles.Exists($"{error.Message}".Contains)
                && !process.Disk.HasFailed && !node.HasReadModelFailed && !node.HasWrongData
                && node.Running?.Failed?.Kind is not (NodeFailureKind.Removed or NodeFailureKind.NotAdmitted))
            {
                process.Loop.Fail($"{node.Name} logs an error: {error.Message} {error.Cause}");
            }
        }
    }
}
