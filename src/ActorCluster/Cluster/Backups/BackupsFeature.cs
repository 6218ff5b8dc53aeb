using ActorCluster.Background;
using ActorCluster.Telemetry;

namespace ActorCluster.Backups;

/// <summary>Backups of the whole cluster, on request and on a schedule.</summary>
internal sealed class BackupsFeature : Feature
{
    public override void Start(Replica replica)
    {
        if (replica.IsDefault)
        {
            var permit = CreationPermit.Of(replica.Settings);
            replica.Background.Add(BackgroundTask.Once("the end of the cluster's creation", TaskRole.ServingReplica, permit.End));
        }

        if (replica.IsDefault && new RestoredEvents(BackupRestore.PathOf(replica.Settings)) is { Exist: true } restored)
        {
            replica.Background.Add(restored.Declaration);
        }

        if (replica is { IsDefault: true, Settings.Backups: { } settings })
        {
            var backups = new ScheduledBackups(replica, replica.Group, replica.SideData, settings)
            {
                KeepsAll = () => replica.Node.Replicas.Any(each => each.View.Damage.Problem is not null),
            };
            replica.Background.Add(replica.Services.Add(backups).Declaration);
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => replica.ScheduledBackups?.Warnings(withCauses) ?? [];

    public override BackupAges? Copies(Replica replica) =>
        replica.Node.Default.ScheduledBackups is { HasSaved: true } backups ? new(ScheduledMs: backups.Age.TotalMilliseconds) : null;

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauges("backup.age", "s", "Time since this node's last good scheduled backup began; since 1970 before the first.",
            () => replica.ScheduledBackups is { } backups ? [new Sample(backups.Age.TotalSeconds)] : []),
    ];
}

internal static class BackupServices
{
    extension(Replica replica)
    {
        /// <summary>Null if the settings name no folder for backups.</summary>
        public ScheduledBackups? ScheduledBackups => replica.Services.Find<ScheduledBackups>();

        public SideDataReader SideData => new(
            replica.Scope.Space,
            [.. replica.Node.Features.OfType<IDataBesideLog>().Select(feature => PartOf(feature, replica))],
            replica.System.Log);
    }

    private static Func<bool, CancellationToken, Task<BackupPart>> PartOf(IDataBesideLog feature, Replica replica) =>
        (allowsStale, token) => feature.BackUpAsync(replica, allowsStale, token);
}
