using ActorCluster.Core;
using Akka.Actor;

namespace ActorCluster;

/// <summary>
/// The time of day at a node: the machine's, unless that is far from the other members'. The log's time never goes back, so one command
/// from a machine that is a month ahead would expire events early and then stop all timers for a month.
/// Members tell their time with each message. The leader takes the median of the voters, and the others take the leader's.
/// </summary>
/// <param name="machine">This machine's clocks.</param>
internal sealed class ClusterClock(TimeProvider machine)
{
    /// <summary>A clock that is nearer than this to the cluster's time is believed.</summary>
    public const long ToleranceMs = 10_000;

    /// <summary>A member's time goes back only if it keeps to that for this long: messages can wait during a pause.</summary>
    private const long SetBackAfterMs = 2_000;

    private const long Unknown = long.MinValue;

    // An offset is a time of day less this machine's monotonic clock.
    private readonly Dictionary<NodeId, (long Offset, long? LowerSince)> _peers = [];
    private long _offset = Unknown;

    /// <summary>Any thread may ask.</summary>
    public DateTimeOffset Now => AheadMs is var ahead and not 0 ? MachineNow.AddMilliseconds(-ahead) : MachineNow;

    /// <summary>The cluster's time; null while no other member has told its own.</summary>
    public long? AgreedUnixMs => Volatile.Read(ref _offset) is var offset and not Unknown ? offset + MonotonicMs : null;

    public DateTimeOffset MachineNow => machine.GetUtcNow();

    public long MachineUnixMs => MachineNow.ToUnixTimeMilliseconds();

    /// <summary>Zero within the tolerance.</summary>
    private long AheadMs => MachineUnixMs - AgreedUnixMs is { } ahead && Math.Abs(ahead) > ToleranceMs ? ahead : 0;

    private long MonotonicMs => (long)machine.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>The node's own scheduler tells this time to all features. Schedulers of tests keep their own.</summary>
    public static ClusterClock Of(IScheduler scheduler) => (scheduler as SleepingScheduler)?.Clock ?? new(new SchedulerTime(scheduler));

    /// <summary>A member has told its time, or none. Called by the role's actor, as are the next two.</summary>
    public void Hear(NodeId peer, long? unixMs)
    {
        if (unixMs is null)
        {
            _peers.Remove(peer);
            return;
        }

        var now = MonotonicMs;
        var offset = unixMs.Value - now;
        var isLower = _peers.TryGetValue(peer, out var known) && offset < known.Offset - SetBackAfterMs;
        var since = known.LowerSince ?? now;
        _peers[peer] = isLower && now - since < SetBackAfterMs ? (known.Offset, since) : (offset, null);
    }

    public void Follow(NodeId leader) => Volatile.Write(ref _offset, _peers.TryGetValue(leader, out var known) ? known.Offset : Unknown);

    /// <param name="otherVoters">Their clocks count, as far as they have told them.</param>
    /// <param name="logUnixMs">The log's time.</param>
    public void Lead(IEnumerable<NodeId> otherVoters, long logUnixMs)
    {
        List<long> offsets = [MachineUnixMs - MonotonicMs, .. otherVoters.Where(_peers.ContainsKey).Select(peer => _peers[peer].Offset)];
        offsets.Sort();

        // An even number has two in the middle. The earlier one does less harm, unless the log or the time so far speaks against it.
        var (early, late) = (offsets[(offsets.Count - 1) / 2], offsets[offsets.Count / 2]);
        var isEarlyWrong = early + MonotonicMs < logUnixMs - ToleranceMs || (_offset != Unknown && _offset > (early + late) / 2);
        Volatile.Write(ref _offset, offsets.Count == 1 ? Unknown : isEarlyWrong ? late : early);
    }

    /// <summary>What an operator should know of this clock and of the log's time.</summary>
    public IEnumerable<string> Warnings(long logUnixMs)
    {
        if (AheadMs is var ahead and not 0)
        {
            yield return $"the clock of this machine is more than {ToleranceMs / 1000} s {(ahead > 0 ? "ahead of" : "behind")} "
                + "the cluster's time, which the node goes by instead: check the clocks of all members";
        }

        if (logUnixMs - Now.ToUnixTimeMilliseconds() > 2 * ToleranceMs)
        {
            yield return "the log's time is ahead of the members' clocks, so retention and redelivery wait until "
                + $"{DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(logUnixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())):u}";
        }
    }
}
