namespace ActorCluster.Replicas;

/// <summary>How old the copies of the data are. Each age is null if no such copy is known.</summary>
/// <param name="ScheduledMs">The time since the last complete scheduled backup began.</param>
/// <param name="DownloadedMs">The time since the last complete backup that was sent to a client began.</param>
/// <param name="ArchiveLagMs">The age of the oldest write that the archive may lack.</param>
internal sealed record BackupAges(double? ScheduledMs = null, double? DownloadedMs = null, double? ArchiveLagMs = null)
{
    /// <summary>Any member's backup has all spaces, but a member knows the archive's lag only for the spaces that it holds.</summary>
    public static BackupAges Merge(IReadOnlyList<BackupAges?> parts) => new(
        parts.Min(part => part?.ScheduledMs), parts.Min(part => part?.DownloadedMs), parts.Max(part => part?.ArchiveLagMs));
}
