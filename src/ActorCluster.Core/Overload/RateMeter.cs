namespace ActorCluster.Core.Overload;

/// <summary>
/// A token bucket that may go into debt, kept as the time at which the debt is paid. A node counts its own writes when it admits them, and
/// those of other nodes when it applies them. So the nodes share one rate without any message.
/// </summary>
/// <param name="perSecond">0 for no limit.</param>
internal sealed class RateMeter(long perSecond)
{
    private const double BurstSeconds = 1;

    /// <summary>A node that catches up applies minutes of writes at once.</summary>
    private const double MaxForeignDebtSeconds = 3;

    /// <summary>The nodes' buckets differ slightly. Without a share of its own, the node with the lowest one would starve.</summary>
    private const double OwnShare = 0.1;

    private double _paidAt = double.NegativeInfinity;
    private double _ownSharePaidAt = double.NegativeInfinity;

    /// <summary>The time until the next write may pass.</summary>
    public double SecondsLeft(TimeSpan now) => Math.Max(0, Math.Min(_paidAt, _ownSharePaidAt) - now.TotalSeconds);

    public void CountOwn(long amount, TimeSpan now)
    {
        if (perSecond > 0)
        {
            Charge(amount, now);
            _ownSharePaidAt = now.TotalSeconds + (amount / (perSecond * OwnShare));
        }
    }

    public void CountForeign(long amount, TimeSpan now)
    {
        if (perSecond > 0 && _paidAt < now.TotalSeconds + MaxForeignDebtSeconds)
        {
            Charge(amount, now);
        }
    }

    private void Charge(long amount, TimeSpan now) =>
        _paidAt = Math.Max(_paidAt, now.TotalSeconds - BurstSeconds) + ((double)amount / perSecond);
}
