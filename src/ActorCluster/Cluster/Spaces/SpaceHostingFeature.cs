using ActorCluster.Access;
using ActorCluster.Background;
using ActorCluster.Backups;
using ActorCluster.Core.Storage;
using ActorCluster.Members;
using ActorCluster.Serving;
using ActorCluster.Settings;
using ActorCluster.Spaces.Recovery;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using ActorCluster.Store;
using ActorCluster.Upkeep;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>Places the spaces on the nodes, runs this node's replicas of them, and carries their messages.</summary>
internal sealed class SpaceHostingFeature : Feature
{
    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            AddServices(replica);
            StartWork(replica);
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    private static void AddServices(Replica root)
    {
        var services = root.Services;
        var time = root.UpkeepTime;
        var plans = services.Add(new PlanView(root, root.Group, root.WhenServing, root.Time));
        var held = services.Add(new HostedSpaces());
        var courier = services.Add(new Courier(root.Group, root.Peers, root.Platform.Random, root.Platform.Queue)
        {
            QueueFlush = root.Platform.QueueUrgent,
        });
        var beats = services.Add(new NodeBeats(root.Group, courier, time));
        var relay = services.Add(new Relay(courier, beats, root.Platform.Random));
        var pauses = services.Add(new PauseWatch(() => time.NowMs, () => plans.ReadAsync(Consistency.Linearizable)));
        var uses = new ReplicaUses(plans, pauses, root.Settings.Requests.Timeout, time);
        services.Add(new SpaceReadiness(root.Name, plans, held, beats));
        services.Add(new SpaceAccess(root.Name, held, beats, relay, uses));
        services.Add(new RelayServer(root.Name, relay, courier, root.Served, held, uses, root.Scope.Log));
        services.Add(new GroupLookup(root.Name, plans, beats, relay, time));
        services.Add(new SeedFiles(root.Name, root.Settings.DataDirectory, plans, relay, root.Log.Disk));
    }

    private static void StartWork(Replica root)
    {
        var node = root.Node;
        var runner = root.Background;
        var settings = root.Settings.Spaces;
        var balancer = new Balancer(node.Plan, node.Beats, root.Group, settings, root.Scope.Log);
        var balancing = runner.Add(new("the placing of spaces", TaskRole.LeaderEvenIfPaused, balancer.RunAsync));
        var beat = new BeatSender(
            node.Beats, node.HostedSpaces, root.View, root.Control, node.KafkaAddress, settings.Zone, root.UpkeepTime);
        var ticks = new SpaceTicks(
            node.Plan, ReplicasOf(root), node.SpaceReadiness, beat, node.Relay, root.Services.Get<PauseWatch>(), balancing, root.Scope.Log);
        var ticking = runner.Add(new("the care of the spaces", TaskRole.Replica, ticks.TickAsync));
        root.HoldFolder(() => ticks.EndAsync(ticking.WhenEnded));
        runner.On<ReplicaWaking>(_ =>
        {
            beat.Hurry();
            ticking.Wake();
        });

        node.Seeds.Start(runner);
        node.Plan.Watch(runner, () =>
        {
            ticking.Wake();
            node.Seeds.Tidy();
        });

        node.Offer(RelayProtocol.Members, replica => call => GroupLookup.ServeAsync(replica, replica.View, call));
        node.Courier.Start(root.Scope, ActorProps.Of(() =>
            new ParcelInbox(root.Group, node.Courier, node.Beats, node.Relay, node.RelayServer, node.HostedSpaces, ticking)));
    }

    private static LocalReplicas ReplicasOf(Replica root)
    {
        var node = root.Node;
        var settings = root.Settings;
        var held = node.HostedSpaces;
        var starter = new ReplicaStart(
            new ReplicaAdmission(root.Name, node.Plan, node.Beats, held, node.Heap),
            new GroupSettings(settings, root.Group),
            new FoundingBackups(BackupRestore.PathOf(settings), node.Seeds),
            root.Platform.Disk,
            root.System,
            (hosted, ofSpace, scope, claim) => PartsOf(hosted, Launch(root, hosted, ofSpace, scope, claim)));
        var replacement = new ReplicaReplacement(node.Plan, node.Beats, settings.Repair, root.Scope.Log);
        var care = new ReplicaCare(held, replacement, root.Background, root.UpkeepTime);
        var disposal = new ReplicaDisposal(settings.DataDirectory, settings.Journal, root.System, root.Maintenance, root.Scope.Log);
        var former = new FormerReplicas(root.Name, settings.DataDirectory, node.Plan, held, disposal, root.Platform.Disk);
        former.Start(root.Background);
        return new(root.Group, settings.DataDirectory, node.Plan, held, care, former, (space, seat, folder) =>
        {
            var sleep = new ReplicaSleep(
                folder, settings.Spaces.SleepAfter, settings.Repair.CompareEvery, root.UpkeepTime, root.Time,
                () => root.Pause.Covers(space.Name));
            return new(space, seat, folder, sleep, starter, node.Beats, root.UpkeepTime) { Predecessor = former.WhenStopped(folder.Group) };
        });
    }

    private static Replica Launch(Replica root, HostedSpace hosted, NodeSettings settings, LogScope scope, IDisposable claim)
    {
        var node = root.Node;
        var space = hosted.Space;
        var courier = node.Courier;
        var stores = StoreFolder.Of(settings, scope.Log, root.Log.Snapshots.Stores);
        var snapshots = root.Log.Snapshots.Beside(DataDirectory.SnapshotsFolder(settings), stores);
        var peers = node.Peers.Within(scope, envelope => courier.Send(space.Layout.Group, envelope));
        var replica = node.Start(new(settings, scope, peers, snapshots, claim)
        {
            Lookup = (asking, stopping) => node.GroupLookup.LookUpAsync(space, hosted.Seat.MemberId, asking.HasJoined, stopping),
            QuotaBytes = () => hosted.Space.QuotaBytes,
            RateLimit = () => hosted.Space.RateLimit,
        });
        replica.View.Heap.Set(HeapKind.AwakeSpaces, ReplicaRoom.HeapBytes);
        return replica;
    }

    private static StartedReplica PartsOf(HostedSpace hosted, Replica replica)
    {
        var node = replica.Node;
        var running = new RunningReplica(
            replica.View, replica.Log.Requests, replica.Fault, replica.Scope, replica.Served, replica.WhenServing, replica.WhenTerminated);
        var work = new PendingWork(
            replica, replica.View, replica.WhenServing, replica.Maintenance, replica.Log.Hold, replica.UpkeepBacklog,
            node.Settings.Workflows.KeepEndedMs)
        {
            Archive = replica.Services.Find<IArchiveBacklog>(),
        };
        var transfer = new LeadershipTransfer(replica.Name, node.Beats, replica.Control, replica.UpkeepTime);
        var moves = new GroupMoves(hosted, node.Plan, node.Default.Group, replica.View, replica.MemberChanges, transfer, replica.Formats);
        var duties = new GroupDuties(
            hosted, work, replica.Background.Add(moves.Declaration),
            () => Concern.Of(running.LeaderWarnings).Concat(OwnWarningsOf(replica)),
            BackupRestore.PathOf(replica.Settings), replica.UpkeepTime, Logging.GetLogger(node.System, typeof(GroupDuties)));
        return new(running, work, duties);
    }

    /// <summary>Leaves out the warnings that all replicas of the node share.</summary>
    private static IEnumerable<Concern> OwnWarningsOf(Replica replica)
    {
        var found = replica.Node.Checkup.Last;
        string[] ofNode = [.. found.Warnings, .. found.PublicWarnings];
        var withCauses = replica.Users.ShowsCauses;
        return replica.AllWarnings.All(withCauses).Select(warning => warning.ShownWith(withCauses)).Concat(Concern.Of(replica.Check()))
            .ExceptBy(ofNode, warning => warning.Text);
    }
}

internal static class SpaceHostingServices
{
    extension(LocalNode node)
    {
        public PlanView Plan => node.Default.Services.Get<PlanView>();

        public HostedSpaces HostedSpaces => node.Default.Services.Get<HostedSpaces>();

        public SpaceAccess SpaceAccess => node.Default.Services.Get<SpaceAccess>();

        public SpaceReadiness SpaceReadiness => node.Default.Services.Get<SpaceReadiness>();

        public Courier Courier => node.Default.Services.Get<Courier>();

        public NodeBeats Beats => node.Default.Services.Get<NodeBeats>();

        public Relay Relay => node.Default.Services.Get<Relay>();

        public RelayServer RelayServer => node.Default.Services.Get<RelayServer>();

        public GroupLookup GroupLookup => node.Default.Services.Get<GroupLookup>();

        public SeedFiles Seeds => node.Default.Services.Get<SeedFiles>();

        /// <summary>Serves a relayed protocol. Each replica's handler is made at its first call.</summary>
        public void Offer(RelayProtocol protocol, Func<Replica, Func<RelayCall, Task>> handlerOf) =>
            node.RelayServer.Offer(protocol, (served, call) => served.Get(handlerOf)(call));
    }
}
