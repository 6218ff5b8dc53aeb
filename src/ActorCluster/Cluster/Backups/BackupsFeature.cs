namespace ActorCluster;

/// <summary>Backups of the whole cluster, on request and on a schedule.</summary>
internal sealed class BackupsFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [];

    public override void Start(Replica replica)
    {
        if (replica.Settings.Backups is { } settings)
        {
            replica.Services.Add(new ScheduledBackups(replica, settings));
        }
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) =>
        replica.ScheduledBackups?.Problem is { } problem ? [withCauses ? problem : "the scheduled backup failed"] : [];
}

internal static class BackupServices
{
    extension(Replica replica)
    {
        /// <summary>Null if the settings name no folder for backups.</summary>
        public ScheduledBackups? ScheduledBackups => replica.Services.Find<ScheduledBackups>();
    }
}
