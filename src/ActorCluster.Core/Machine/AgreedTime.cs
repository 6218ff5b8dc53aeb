namespace ActorCluster.Core.Machine;

/// <summary>
/// The time of day that a member takes for the cluster's. Members tell their own with each message. The leader takes the median of the
/// voters, and the others take the leader's, so a minority of wrong clocks moves nothing.
/// A time is kept as an offset: a time of day less this member's monotonic clock, in milliseconds.
/// </summary>
public sealed class AgreedTime
{
    /// <summary>A clock that is nearer than this to the cluster's time is believed. All members must use the same value.</summary>
    public const long ToleranceMs = 10_000;

    /// <summary>A member's time goes back only if it keeps to that for this long: messages can wait during a pause.</summary>
    private const long SetBackAfterMs = 2_000;

    private const long Unknown = long.MinValue;

    private readonly Dictionary<NodeId, (long Offset, long? LowerSince)> _peers = [];
    private long _offset = Unknown;

    /// <summary>The cluster's time; null while no other member has told its own.</summary>
    public long? UnixMsAt(long monotonicMs) => _offset == Unknown ? null : _offset + monotonicMs;

    /// <summary>A member has told its time, or none.</summary>
    public void Hear(NodeId peer, long? unixMs, long monotonicMs)
    {
        if (unixMs is null)
        {
            _peers.Remove(peer);
            return;
        }

        var offset = unixMs.Value - monotonicMs;
        var isKnown = _peers.TryGetValue(peer, out var known);

        // A member whose clock is ahead tells the cluster's time once it leads. That is no step back for the cluster.
        var floor = _offset == Unknown ? known.Offset : Math.Min(known.Offset, _offset);
        var since = known.LowerSince ?? monotonicMs;
        var isHeld = isKnown && offset < floor - SetBackAfterMs && monotonicMs - since < SetBackAfterMs;
        _peers[peer] = isHeld ? (floor, since) : (offset, null);
    }

    /// <summary>Takes the time that the leader has told.</summary>
    public void Follow(NodeId leader) => _offset = _peers.TryGetValue(leader, out var known) ? known.Offset : Unknown;

    /// <summary>Takes the median of the voters.</summary>
    /// <param name="otherVoters">Their clocks count, as far as they have told them.</param>
    /// <param name="logUnixMs">The log's time.</param>
    /// <param name="ownUnixMs">This machine's time of day.</param>
    /// <param name="monotonicMs">Its monotonic clock.</param>
    public void Lead(IEnumerable<NodeId> otherVoters, long logUnixMs, long ownUnixMs, long monotonicMs)
    {
        List<long> offsets = [ownUnixMs - monotonicMs, .. otherVoters.Where(_peers.ContainsKey).Select(peer => _peers[peer].Offset)];
        offsets.Sort();

        // An even number has two in the middle. The earlier one does less harm, unless the log or the time so far speaks against it.
        var (early, late) = (offsets[(offsets.Count - 1) / 2], offsets[offsets.Count / 2]);
        var isEarlyWrong = early + monotonicMs < logUnixMs - ToleranceMs || (_offset != Unknown && _offset > (early + late) / 2);
        _offset = offsets.Count == 1 ? Unknown : isEarlyWrong ? late : early;
    }
}
