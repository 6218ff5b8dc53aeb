using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Contracts;

/// <summary>Reads a replica's committed entries, from memory or from its journal. Thread-safe.</summary>
internal interface ICommittedEntries
{
    /// <summary>About a megabyte of the entries that directly follow an index. The page is empty if no later one is committed.</summary>
    /// <returns>Null if this member no longer has the next entry.</returns>
    /// <exception cref="IOException">The entries cannot be read now, or this member has not reached the index.</exception>
    Task<EntryPage?> ReadAsync(LogIndex after, CancellationToken cancellation);

    /// <summary>Lets a starting feature keep entries readable on all members, within the budget of <c>raft.hold</c>.</summary>
    /// <param name="neededAfter">
    /// Returns the last index that the feature no longer needs, or zero while that is unknown. It is called on the leader, from any
    /// thread, and must not block.
    /// </param>
    void Hold(Func<LogIndex> neededAfter);
}
