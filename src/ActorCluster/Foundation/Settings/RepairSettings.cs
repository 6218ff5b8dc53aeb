namespace ActorCluster.Settings;

/// <summary><c>actorcluster.repair</c>.</summary>
internal sealed record RepairSettings(bool IsAutomatic, long ScrubBytesPerSecond, TimeSpan CompareEvery)
{
    /// <summary>For programs that make their settings themselves.</summary>
    public static RepairSettings Off { get; } = new(false, long.MaxValue, Timeout.InfiniteTimeSpan);

    /// <summary>Whether a node with an empty folder has the cluster admit it as a new member.</summary>
    public bool JoinsWhenEmpty { get; init; }

    /// <summary>Whether a lone replica starts although lost events may have cost it acknowledged writes.</summary>
    public bool AcceptsLostWrites { get; private init; }

    public TimeSpan JoinTimeout { get; private init; }

    public static RepairSettings Read(SettingsReader reader, JournalSettings journal)
    {
        var settings = new RepairSettings(
            reader.Switch("automatic"),
            reader.Size("scrub-bytes-per-second", 64 << 10, 1L << 40),
            reader.Duration("compare-every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)))
        {
            JoinsWhenEmpty = reader.Switch("join-when-empty"),
            AcceptsLostWrites = reader.Switch("accept-lost-writes"),
            JoinTimeout = reader.Duration("join-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
        };
        if (settings.JoinsWhenEmpty && !(settings.IsAutomatic && journal.IsFile))
        {
            reader.Refuse("join-when-empty", "on", "needs repair.automatic = on and journal.database = segments or sqlite");
        }

        return settings;
    }
}
