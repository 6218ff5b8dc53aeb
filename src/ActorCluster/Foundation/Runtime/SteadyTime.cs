using ActorCluster.Core.Machine;

namespace ActorCluster.Runtime;

/// <summary>
/// A machine's time of day, checked against its monotonic clock. A jump ahead would expire events and fire timers, which cannot be undone.
/// So a large one is ignored until it has lasted as long as it is large, or an hour. A jump back expires nothing, and counts at once.
/// </summary>
/// <param name="machine">Its timestamps must count a sleep, as those of <see cref="BootTime"/> do.</param>
/// <param name="trustedJump">
/// A jump of up to this size counts at once, because a paused virtual machine has no other sign of the time that has passed.
/// <see cref="ClusterClock"/> still overrules a member whose peers disagree.
/// </param>
/// <param name="warn">Told once of each such jump, which may also be a wrong clock.</param>
internal sealed class SteadyTime(TimeProvider machine, TimeSpan trustedJump = default, Action<string>? warn = null) : TimeProvider
{
    private const long ToleranceMs = AgreedTime.ToleranceMs;
    private const long LongestDoubtMs = 3_600_000;

    private readonly Lock _gate = new();
    private volatile Trust _trust = new(OffsetOf(machine, out _, out _));

    public override long TimestampFrequency => machine.TimestampFrequency;

    /// <summary>The jump that is being ignored; null if there is none.</summary>
    public TimeSpan? IgnoredJump =>
        Check(out _, out _) is { Jump: { } jump } trust ? TimeSpan.FromMilliseconds(jump.OffsetMs - trust.OffsetMs) : null;

    public override long GetTimestamp() => machine.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => Check(out var wall, out var nowMs) is { Jump: not null } trust
        ? DateTimeOffset.FromUnixTimeMilliseconds(trust.OffsetMs + nowMs)
        : wall;

    /// <summary>The wall clock is read first, so that a pause between the two readings cannot look like a jump ahead.</summary>
    private static long OffsetOf(TimeProvider machine, out DateTimeOffset wall, out long nowMs)
    {
        (wall, nowMs) = (machine.GetUtcNow(), (long)machine.GetElapsedTime(0).TotalMilliseconds);
        return wall.ToUnixTimeMilliseconds() - nowMs;
    }

    private Trust Check(out DateTimeOffset wall, out long nowMs)
    {
        const int JitterMs = 100;
        if (_trust is { Jump: null } trust && Math.Abs(OffsetOf(machine, out wall, out nowMs) - trust.OffsetMs) < JitterMs)
        {
            return trust;
        }

        Trust next;
        lock (_gate)
        {
            next = _trust.After(OffsetOf(machine, out wall, out nowMs), nowMs, (long)trustedJump.TotalMilliseconds);
            _trust = next with { TrustedJumpMs = null };
        }

        if (next.TrustedJumpMs is { } jumpMs)
        {
            warn?.Invoke($"The clock of this machine has jumped {jumpMs / 1000} s ahead. Unless the other voters disagree, timers and "
                + "retention follow it. If this machine is never paused, check its clock and set actorcluster.trusted-clock-jump = 10s");
        }

        return next;
    }

    private readonly record struct Reading(long OffsetMs, long UntilMs)
    {
        public bool IsNear(long offsetMs) => Math.Abs(offsetMs - OffsetMs) <= ToleranceMs;
    }

    /// <param name="OffsetMs">The trusted time of day minus the monotonic clock.</param>
    /// <param name="Jump">A later time that is ignored so far.</param>
    /// <param name="Former">The time before a jump back, to which the clock may return for a while.</param>
    /// <param name="TrustedJumpMs">A jump that has just counted at once.</param>
    private sealed record Trust(long OffsetMs, Reading? Jump = null, Reading? Former = null, long? TrustedJumpMs = null)
    {
        public Trust After(long offsetMs, long nowMs, long trustedMs) => (offsetMs - OffsetMs) switch
        {
            < -ToleranceMs => new(offsetMs, Former: new(OffsetMs, nowMs + LongestDoubtMs)),
            <= ToleranceMs => new(offsetMs, Former: Former),
            _ when Former is { } former && former.IsNear(offsetMs) && nowMs < former.UntilMs => new(offsetMs),
            var aheadMs when aheadMs <= trustedMs => new(offsetMs, Former: Former, TrustedJumpMs: aheadMs),
            _ when Jump is { } jump && jump.IsNear(offsetMs) => nowMs < jump.UntilMs ? this : new(offsetMs),
            var aheadMs => this with { Jump = new(offsetMs, nowMs + Math.Min(aheadMs, LongestDoubtMs)) },
        };
    }
}
