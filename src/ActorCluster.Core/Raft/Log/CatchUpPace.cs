namespace ActorCluster.Core.Raft.Log;

/// <summary>
/// Limits the rate at which the leader sends committed entries to members that are far behind. While clients write, the limit leaves CPU,
/// disk and network capacity for the writes. It is always at least twice the rate at which the log grows, so the members do catch up. If
/// nothing has been committed for a minimum election timeout, there is no limit: either there are no writes to slow down, or the writes are
/// waiting for the members that are behind.
/// <para>
/// Without a limit, a member that lacked a million entries halved the throughput of the others.
/// </para>
/// <para>
/// For example, with 100 bytes per tick configured and 30 bytes committed in one tick, a member that lacks 1,000 bytes may be sent 100 in
/// the next tick. If 80 bytes were committed, it may be sent 160.
/// </para>
/// </summary>
/// <param name="options">Supplies the configured rate and the minimum election timeout.</param>
internal sealed class CatchUpPace(RaftOptions options)
{
    private long _committedBytes;
    private int _idleTicks = options.MinElectionTimeoutTicks;

    /// <summary>Adds a committed entry's weight to the total for the current tick.</summary>
    public void Committed(Entry entry) => _committedBytes += entry.Weight;

    /// <summary>
    /// Starts a tick and returns how many bytes the leader may send in it to each member that is far behind; <see cref="long.MaxValue"/> if
    /// there is no limit.
    /// </summary>
    public long Tick()
    {
        _idleTicks = _committedBytes > 0 ? 0 : Math.Min(_idleTicks + 1, options.MinElectionTimeoutTicks);
        var bytes = _idleTicks < options.MinElectionTimeoutTicks
            ? Math.Max(options.CatchUpBytesPerTick, 2 * _committedBytes)
            : long.MaxValue;
        _committedBytes = 0;
        return bytes;
    }
}
