namespace ActorCluster.View;

/// <summary>When a disk or a quota is full enough for a warning.</summary>
internal static class FillLevel
{
    public const int WarningPercent = 80;

    public static bool IsHigh(long usedBytes, long limitBytes) => limitBytes > 0 && 100.0 * usedBytes / limitBytes > WarningPercent;
}
