namespace ActorCluster.Settings;

/// <summary>The earlier name of <see cref="OfflineDataDirectory"/>.</summary>
[Obsolete("Use OfflineDataDirectory.")]
public sealed class StoppedData : IDisposable
{
    /// <inheritdoc cref="OfflineDataDirectory.PutAsideMark"/>
    public const string PutAsideMark = OfflineDataDirectory.PutAsideMark;

    private readonly OfflineDataDirectory _directory;

    private StoppedData(OfflineDataDirectory directory) => _directory = directory;

    /// <inheritdoc cref="OfflineDataDirectory.Take"/>
    public static StoppedData Take(NodeSettings settings) => new(OfflineDataDirectory.Take(settings));

    /// <inheritdoc cref="OfflineDataDirectory.IsInUse"/>
    public static bool? IsInUse(string folder) => OfflineDataDirectory.IsInUse(folder);

    /// <inheritdoc cref="OfflineDataDirectory.PutAside"/>
    public string? PutAside(DateTimeOffset now) => _directory.PutAside(now);

    public void Dispose() => _directory.Dispose();
}
