namespace ActorCluster.Settings;

/// <summary><c>actorcluster.spaces</c>.</summary>
internal sealed record SpaceSettings(string Zone, int MaxCount, int MaxMoves, TimeSpan SleepAfter)
{
    /// <summary>For programs that make their settings themselves, whose nodes hold no spaces.</summary>
    public static SpaceSettings None { get; } = new("", 0, 0, TimeSpan.Zero);

    public static SpaceSettings Read(SettingsReader reader) => new(
        reader.Text("zone", "must have at most 100 characters", zone => zone.Length <= 100),
        reader.Integer("max-count", 0, 10_000),
        reader.Integer("max-moves", 1, 100),
        reader.Duration("sleep-after", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3650)));
}

/// <summary>Marks the settings of a space's replica, which are derived from its node's.</summary>
/// <param name="PersistenceId">Of its events in the node's journal.</param>
/// <param name="NodeFolder">The node's own data directory, which has that journal.</param>
internal sealed record ReplicaSettings(string PersistenceId, string NodeFolder);
