using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;

namespace ActorCluster.Archive.Writing;

/// <summary>A member's state and committed entries, as the archive's writers see them.</summary>
internal interface IArchiveSource
{
    Task<T> InspectAsync<T>(Func<RuleContext, T> read);

    /// <summary>Returns the first few megabytes of a range of applied entries; null if the member no longer has them.</summary>
    Task<IReadOnlyList<Entry>?> ReadAsync(long after, long through, CancellationToken cancellation);

    Task CopyStateAsync(BaseWriter writer, IReadOnlyList<SideRecord> side);
}
