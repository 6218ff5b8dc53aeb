namespace ActorCluster.Settings;

/// <summary><c>actorcluster.repair</c>.</summary>
internal sealed record RepairSettings(bool IsAutomatic, long ScrubBytesPerSecond, TimeSpan CompareEvery)
{
    /// <summary>For programs that make their settings themselves.</summary>
    public static RepairSettings Off { get; } = new(false, long.MaxValue, Timeout.InfiniteTimeSpan);

    public static RepairSettings Read(SettingsReader reader)
    {
        var settings = new RepairSettings(
            reader.Switch("automatic"),
            reader.Size("scrub-bytes-per-second", 64 << 10, 1L << 40),
            reader.Duration("compare-every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)));
        reader.RefuseUnknown();
        return settings;
    }
}
