namespace ActorCluster.Admission;

/// <summary>Holds a named space's size against its quota.</summary>
/// <param name="space">The space's name.</param>
/// <param name="quotaBytes">Returns the current quota; 0 for none.</param>
/// <param name="view">Provides the size.</param>
/// <param name="bytesInFlight">Returns the size of this node's commands that are admitted, but not applied yet.</param>
internal sealed class SpaceQuota(string space, Func<long> quotaBytes, NodeView view, Func<long> bytesInFlight)
{
    /// <summary>The <see cref="Concern.Kind"/> of the <see cref="EarlyWarning"/>.</summary>
    public const string WarningKind = "space-quota";

    /// <summary>Running work may take the quota once more, and at least this much.</summary>
    private const long MinOverdraftBytes = 64 << 20;

    private const string Remedy = "delete data or purge workflows, compact the keys, or raise the quota";

    public static long SizeOf(NodeView view) => view.KeySpace.CountedBytes + (view.Counts?.RowAndEventBytes ?? 0);

    public string? EarlyWarning => FillLevel.IsHigh(SizeOf(view), quotaBytes())
        ? $"space '{space}' uses more than {FillLevel.WarningPercent} % of its quota of {quotaBytes()} bytes; {Remedy}"
        : null;

    /// <summary>Why a command with these limits is refused; null if it is not.</summary>
    public string? ProblemOf(Limits limits)
    {
        if ((limits & (Limits.Storage | Limits.Overdraft)) == Limits.None || quotaBytes() is not (> 0 and var quota))
        {
            return null;
        }

        var excess = bytesInFlight() + SizeOf(view) - quota;
        if (limits.HasFlag(Limits.Storage))
        {
            return excess > 0 ? $"new data is refused: space '{space}' exceeds its quota of {quota} bytes; {Remedy}" : null;
        }

        return excess > Math.Max(quota, MinOverdraftBytes)
            ? $"large results of running work are refused: space '{space}' is far over its quota of {quota} bytes; {Remedy}"
            : null;
    }
}
