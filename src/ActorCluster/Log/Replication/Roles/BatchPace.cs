using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// Decides when a leader may append its next batch. While batches reach a majority within a tick, each waits for the previous one, so more
/// commands share a flush and a message. If the majority takes longer, batches are sent without waiting.
/// </summary>
/// <param name="clock">Measures how long batches take.</param>
/// <param name="tick">The length of a tick.</param>
internal sealed class BatchPace(ITimeProvider clock, TimeSpan tick)
{
    private LogIndex? _awaited;
    private TimeSpan _appendedAt;
    private bool _isMajorityNear = true;

    /// <summary>The leader has appended a batch.</summary>
    /// <param name="last">The batch's last entry.</param>
    public void Appended(LogIndex last)
    {
        // While batches overlap, one of them is measured.
        if (_awaited is null)
        {
            (_awaited, _appendedAt) = (last, clock.HighResMonotonicClock);
        }
    }

    /// <summary>Whether the next batch may be appended.</summary>
    /// <param name="committed">The last entry that a majority has.</param>
    public bool MayAppend(LogIndex committed)
    {
        if (committed >= _awaited)
        {
            _awaited = null;
            _isMajorityNear = clock.HighResMonotonicClock - _appendedAt < tick;
        }

        return _awaited is null || !_isMajorityNear;
    }
}
