namespace ActorCluster.Core.Raft;

/// <summary>The entry point to the Raft rules.</summary>
internal static class Raft
{
    /// <summary>Creates a member's first role after a start or restart: a follower that knows no leader.</summary>
    /// <param name="self">The member.</param>
    /// <param name="recovered">
    /// The fold over the member's journal. The rules take ownership of it; the caller must not change it afterwards.
    /// </param>
    /// <param name="newest">
    /// The newest intact snapshot on the member's disk whose last entry is in its log, if any. The state machine starts from this snapshot,
    /// and the entries that it covers are committed.
    /// </param>
    /// <param name="options">The Raft options.</param>
    /// <param name="seed">The seed for the randomized election timeouts; different for every member.</param>
    /// <param name="isNew">
    /// Whether the cluster was just bootstrapped. All members are then present and none leads, so the first election can start early.
    /// </param>
    /// <exception cref="ArgumentException">The options contradict each other.</exception>
    /// <exception cref="InvariantViolation">
    /// The journal starts in the middle and no event describes the missing part; or no snapshot covers the entries before the log's start;
    /// or the log does not hold the snapshot's last entry.
    /// </exception>
    public static Role Start(
        NodeId self, PersistedState recovered, SnapshotInfo? newest, RaftOptions options, ulong seed, bool isNew = false)
    {
        var errors = options.Errors().ToList();
        if (errors.Count > 0)
        {
            throw new ArgumentException(string.Join("; ", errors), nameof(options));
        }

        var log = recovered.Log;
        if (!log.IsFounded)
        {
            throw new InvariantViolation(8, "the journal's beginning is missing", recovered.ToString());
        }

        if (newest is null ? log.Base != EntryId.Zero : !log.Holds(newest.Last))
        {
            throw new InvariantViolation(
                12, $"the log begins after {log.Base}, and with {newest?.ToString() ?? "no snapshot"}", recovered.ToString());
        }

        return new Follower(new Member(self, recovered, newest, options, seed), leader: null, isNew);
    }
}
