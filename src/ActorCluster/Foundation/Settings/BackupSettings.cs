namespace ActorCluster.Settings;

/// <summary><c>actorcluster.backups</c>.</summary>
internal sealed record BackupSettings(string Folder, TimeSpan Every, int Keep)
{
    /// <summary>Returns null if no folder is set.</summary>
    public static BackupSettings? Read(SettingsReader reader)
    {
        var every = reader.Duration("every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(366));
        var keep = reader.Integer("keep", 1, 10_000);
        var folder = reader.OptionalText("folder") is null ? null : reader.FullPath("folder");
        return folder is null ? null : new(folder, every, keep);
    }
}
