using ActorCluster.Admission;
using ActorCluster.Backups;
using ActorCluster.Grpc.Wire;
using ActorCluster.Members;
using ActorCluster.Routing;
using ActorCluster.Serving;
using ActorCluster.Settings;

namespace ActorCluster.Upkeep;

/// <summary>Answers operators and other members about a replica's files.</summary>
internal sealed class UpkeepFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        var spare = replica.Services.Add(new SpareState(replica, replica.View.Damage));
        var lender = new SnapshotLender(
            replica.Log.Snapshots, replica.View.Damage, replica.WhenServing, replica.Maintenance,
            replica.Settings.Raft.Compaction.MaxChunkBytes, replica.Time);
        replica.Scope.OnStop(lender.Dispose);
        replica.Services.Add(new LastDownload(replica.UpkeepTime));

        var calls = replica.PeerCalls;
        calls.Answer(UpkeepQuestions.LowDisk, (level, asker) =>
        {
            replica.Log.Disk.Hear(new(asker.Name), (DiskLevel)level.Number);
            return Task.FromResult<byte[]?>([1]);
        });
        calls.Answer(UpkeepQuestions.Offer, (entry, asker) => Task.FromResult(lender.OfferTo(asker.Name, entry.Number)));
        calls.Answer(UpkeepQuestions.Bytes, (offset, asker) => Task.FromResult(lender.Read(asker.Name, offset.Number)));
        calls.Answer(UpkeepQuestions.Events, async (range, _) =>
            await EventFileRepair.EncodeAsync(replica, spare, range.Topic, range.First, range.Count));
        calls.Answer(UpkeepQuestions.KeptEvents, async (wanted, _) => await ChunkRepair.EncodeAsync(spare, wanted));
        calls.Answer(UpkeepQuestions.Hash, (revision, _) => StateHash.ReadAsync(replica, revision.Number));
    }

    public override void Declare(RouteTable routes)
    {
        MaintenanceService.Declare(
            routes.Grpc(RouteScope.NodeUnlessNamed, "etcdserverpb.Maintenance", MaintenanceOf, () => Maintenance.Descriptor));
        LossApi.Declare(routes.Http(RouteScope.NodeUnlessNamed, replica =>
            new LossApi(replica, replica.View, replica.Platform.Disk, replica.Time, replica.Scope.Log)));
        TimeApi.Declare(routes.Http(RouteScope.NodeUnlessNamed, replica => new TimeApi(replica, replica.Time)));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    /// <summary>The default replica's backup includes the other spaces.</summary>
    public override BackupAges? Copies(Replica replica)
    {
        Replica[] senders = [replica, replica.Node.Default];
        return new(DownloadedMs: senders.Min(sender => sender.Services.Get<LastDownload>().Age)?.TotalMilliseconds);
    }

    private static MaintenanceService MaintenanceOf(Replica replica)
    {
        var settings = replica.Settings;
        var status = new EtcdStatus(
            replica.Status, () => replica.Node.Checkup.Last.PublicWarnings.Append(Exposure.InsecureWarning),
            () => DataDirectory.JournalBytes(settings), replica.View, replica.Group, replica.Capacity, replica.Alarms,
            replica.EtcdHeaders);
        var backups = new BackupStream(
            replica, replica.SideData, replica.Gate, replica.Group, replica.WhenServing, settings.Journal,
            () => RepairFeature.LossesInBackupOf(replica), replica.Services.Get<LastDownload>());
        var transfer = new RemoteTransfer(replica.PeerCalls, settings.Requests.Timeout);
        var leader = new LeaderMove(replica.Status, replica.Group, transfer, replica.EtcdHeaders);
        return new(replica, replica.EtcdHeaders, replica.Alarms, status, backups, leader);
    }
}

internal static class UpkeepServices
{
    extension(Replica replica)
    {
        public SpareState SpareState => replica.Services.Get<SpareState>();

        public MemberAlarms Alarms => new(replica.View, replica.Group, replica.Capacity);

        public UpkeepBacklog UpkeepBacklog =>
            new(replica.Services.Find<RepairExecutor>(), replica.Services.Find<Erasure>(), replica.Services.Find<SpaceReclaim>());
    }
}
