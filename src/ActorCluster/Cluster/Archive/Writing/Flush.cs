namespace ActorCluster.Archive.Writing;

/// <summary>A stopping node's wait for one space's entries.</summary>
/// <param name="tracker">The space's progress.</param>
/// <param name="through">The last entry that the node had applied.</param>
/// <param name="group">The space's members.</param>
/// <param name="urge">Asks for an upload now.</param>
internal sealed class Flush(ProgressTracker tracker, long through, ReplicaGroup group, Action urge)
{
    public long Through => through;

    /// <summary>A follower leaves the upload to its leader, unless it has none and knows that the archive is late.</summary>
    public required bool IsResponsible { get; init; }

    public bool IsDone => tracker.Progress.Restorable >= through;

    public bool HasFailed => IsResponsible && !IsDone;

    public bool CanAdvance => IsResponsible || group.Leader is not null;

    public long MissingEntries => Math.Max(0, through - tracker.Progress.Archived);

    public void Urge() => urge();
}
