namespace ActorCluster.Settings;

/// <summary>The section <c>audit</c>, which reference.conf describes.</summary>
internal sealed record AuditSettings(TimeSpan Retention, int MaxRecords, int MaxPerMinute)
{
    private const string Section = "actorcluster.audit";

    /// <summary>For programs that make their settings themselves.</summary>
    public static AuditSettings Default => field ??= Read(new(NodeSettingsReader.Reference().GetConfig(Section), Section, []));

    public static AuditSettings Read(SettingsReader reader) => new(
        reader.Duration("retention", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3650)),
        reader.Integer("max-records", 1, int.MaxValue),
        reader.Integer("max-per-minute", 1, 100_000));
}
