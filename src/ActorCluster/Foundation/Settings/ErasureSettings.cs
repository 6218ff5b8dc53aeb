namespace ActorCluster.Settings;

/// <summary><c>actorcluster.erasure</c>.</summary>
/// <param name="Every">The shortest pause between two rounds.</param>
/// <param name="PurgedEvery">How often a round removes all purged histories; zero for never.</param>
internal sealed record ErasureSettings(TimeSpan Every, TimeSpan PurgedEvery)
{
    private const string Section = "actorcluster.erasure";

    /// <summary>For programs that make their settings themselves.</summary>
    public static ErasureSettings Default => field ??= Read(new(NodeSettingsReader.Reference().GetConfig(Section), Section, []));

    public static ErasureSettings Read(SettingsReader reader) => new(
        reader.Duration("every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
        reader.Duration("purged-every", TimeSpan.Zero, TimeSpan.FromDays(365)));
}
