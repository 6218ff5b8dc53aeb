using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Replicas;

/// <summary>The duties of a <see cref="Feature"/> whose data no snapshot of the log holds.</summary>
internal interface IDataBesideLog
{
    /// <summary>Makes sure that the other members have the data of a leaving one.</summary>
    /// <returns>Why the member cannot be removed yet; null if it can.</returns>
    Task<RemovalObstacle?> PrepareRemovalAsync(Replica replica, NodeId leaving);

    /// <summary>False while the data must first reach more of these members. The leader's rules ask, so this must not block.</summary>
    bool MayAddVoter(Replica replica, Configuration members) => true;

    /// <summary>Reads the data for a backup. Trouble should be a gap and no exception, so that the log can still be saved.</summary>
    /// <param name="replica">The replica whose log is saved.</param>
    /// <param name="allowsStale">Whether the caller accepts data that no majority confirms.</param>
    /// <param name="token">Ends the backup.</param>
    Task<BackupPart> BackUpAsync(Replica replica, bool allowsStale, CancellationToken token);

    /// <summary>Takes the feature's own records from a backup, while the default space is founded.</summary>
    void Restore(Replica replica, IEnumerable<SideRecord> records, Configuration founders);
}

/// <param name="Text">What the operator is told.</param>
/// <param name="Refusal">The default is UNAVAILABLE on the wire, so that 'member repair' asks another member.</param>
internal sealed record RemovalObstacle(string Text, ChangeRefusal Refusal = ChangeRefusal.AnotherUnderWay);

/// <param name="Records">One feature's data.</param>
/// <param name="Gaps">The data that is or may be missing this time.</param>
internal sealed record BackupPart(IReadOnlyList<SideRecord> Records, params IReadOnlyList<string> Gaps)
{
    /// <summary>Further records, which are read while the backup is written. A draft, if given, takes whole spaces.</summary>
    public Func<BackupDraft?, IAsyncEnumerable<SideRecord>> Stream { get; init; } = _ => AsyncEnumerable.Empty<SideRecord>();

    /// <summary>The data that no backup holds, and that a restore cannot rebuild.</summary>
    public IReadOnlyList<string> Losses { get; init; } = [];
}
