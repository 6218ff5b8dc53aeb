namespace ActorCluster.Core.Machine;

/// <summary>
/// A member's estimate of the cluster's time of day. Members report their own time with each message. The leader uses the median of the
/// voters' times and the other members use the leader's, so a minority of wrong clocks has no effect. Each time is stored as an offset in
/// milliseconds: the time of day minus this member's monotonic clock.
/// </summary>
internal sealed class AgreedTime
{
    /// <summary>A clock that differs from the cluster's time by less than this is trusted. All members must use the same value.</summary>
    public const long ToleranceMs = 10_000;

    /// <summary>
    /// A step back of more than this in a member's time is accepted only once it has lasted this long, because a pause can delay messages.
    /// </summary>
    private const long SetBackAfterMs = 2_000;

    private const long Unknown = long.MinValue;

    private readonly Dictionary<NodeId, (long Offset, long? LowerSince)> _peers = [];
    private long _offset = Unknown;

    /// <summary>The cluster's time; null until another member has reported its time.</summary>
    public long? UnixMsAt(long monotonicMs) => _offset == Unknown ? null : _offset + monotonicMs;

    /// <summary>Records the time that a member reported. Null discards that member's time.</summary>
    public void Hear(NodeId peer, long? unixMs, long monotonicMs)
    {
        if (unixMs is null)
        {
            _peers.Remove(peer);
            return;
        }

        var offset = unixMs.Value - monotonicMs;
        var isKnown = _peers.TryGetValue(peer, out var known);

        // A member whose clock is ahead reports the cluster's time once it becomes leader. That is not a step back for the cluster.
        var floor = _offset == Unknown ? known.Offset : Math.Min(known.Offset, _offset);
        var since = known.LowerSince ?? monotonicMs;
        var isHeld = isKnown && offset < floor - SetBackAfterMs && monotonicMs - since < SetBackAfterMs;
        _peers[peer] = isHeld ? (floor, since) : (offset, null);
    }

    /// <summary>Adopts the time that the leader reported.</summary>
    public void Follow(NodeId leader) => _offset = _peers.TryGetValue(leader, out var known) ? known.Offset : Unknown;

    /// <summary>Adopts the median of the voters' times.</summary>
    /// <param name="otherVoters">The other voters. Only those that have reported a time count.</param>
    /// <param name="logUnixMs">The log's time.</param>
    /// <param name="ownUnixMs">This machine's time of day.</param>
    /// <param name="monotonicMs">This machine's monotonic clock.</param>
    public void Lead(IEnumerable<NodeId> otherVoters, long logUnixMs, long ownUnixMs, long monotonicMs)
    {
        List<long> offsets = [ownUnixMs - monotonicMs, .. otherVoters.Where(_peers.ContainsKey).Select(peer => _peers[peer].Offset)];
        offsets.Sort();

        // An even count has two middle values. The earlier one does less harm, so it is used unless it is too far behind the log's time or
        // the current estimate is closer to the later one.
        var (early, late) = (offsets[(offsets.Count - 1) / 2], offsets[offsets.Count / 2]);
        var isEarlyWrong = early + monotonicMs < logUnixMs - ToleranceMs || (_offset != Unknown && _offset > (early + late) / 2);
        _offset = offsets.Count == 1 ? Unknown : isEarlyWrong ? late : early;
    }
}
