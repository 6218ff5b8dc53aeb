namespace ActorCluster.Core.Raft.Time;

/// <summary>A member's clock as the Raft rules see it. Inputs advance it; the rules never read a real clock.</summary>
internal sealed class MemberClock(ulong seed)
{
    private readonly long _stampBase = (long)((new Rng(seed ^ 0x9C10C4).Next() >> (65 - Stamp.TickBits)) | 1) << Stamp.TickBits;

    public Instant Now { get; private set; } = new(0);

    /// <summary>Whether the clock can be trusted to measure elapsed time.</summary>
    public bool IsSteady { get; private set; } = true;

    /// <summary>The start of the current steady period. Earlier instants can no longer be trusted.</summary>
    public Instant SteadySince { get; private set; } = new(0);

    /// <summary>Identifies the current steady period.</summary>
    public Stamp Steady => new(_stampBase + SteadySince.Ticks);

    /// <summary>The current time, as a timestamp for peers to echo.</summary>
    public Stamp Stamp => new(_stampBase + Now.Ticks);

    public void Tick() => Now += 1;

    /// <summary>Takes a new clock reading. Returns true if the clock was steady until now and no longer is.</summary>
    public bool Update(Instant now, bool isSteady)
    {
        if (now > Now)
        {
            Now = now;
        }

        var wasSteady = IsSteady;
        IsSteady = isSteady;
        if (!isSteady)
        {
            SteadySince = Now;
        }

        return wasSteady && !isSteady;
    }

    /// <summary>
    /// Converts one of this member's timestamps back to an instant. Returns <see cref="Instant.Never"/> if the timestamp is not from this
    /// start of the member, or not from the current steady period.
    /// </summary>
    public Instant Of(Stamp stamp)
    {
        var moment = new Instant(stamp.Value - _stampBase);
        return moment >= SteadySince && moment <= Now && IsSteady ? moment : Instant.Never;
    }
}
