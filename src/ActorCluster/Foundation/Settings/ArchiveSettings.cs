using ActorCluster.ObjectStores;

namespace ActorCluster.Settings;

/// <summary><c>actorcluster.archive</c>.</summary>
internal sealed record ArchiveSettings(string Location, string? KeyFile, TimeSpan Every, TimeSpan BaseEvery, TimeSpan Keep)
{
    public const string RestoreKey = "restore-when-empty";

    private static readonly TimeSpan LongestGrace = TimeSpan.FromHours(6);

    public bool RestoresWhenEmpty { get; init; }

    public TimeSpan HandoverTimeout { get; init; }

    /// <summary>Objects outlive the window, so that a restore from its start can finish.</summary>
    public long DeleteAfterMs => (long)(Keep + (Keep < LongestGrace ? Keep : LongestGrace)).TotalMilliseconds;

    /// <summary>The first base after an erasure can still have the bytes, so they leave with the window of the second.</summary>
    public long KeepsErasedMs => DeleteAfterMs + (2 * (long)BaseEvery.TotalMilliseconds);

    /// <summary>Returns null if no location is set.</summary>
    /// <param name="reader">The section.</param>
    /// <param name="isAlone">Whether the settings name one member, and no cluster to join.</param>
    /// <param name="journal">The node's journal.</param>
    public static ArchiveSettings? Read(SettingsReader reader, bool isAlone, JournalSettings journal)
    {
        var every = reader.Duration("every", TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(5));
        var baseEvery = reader.Duration("base-every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30));
        var keep = reader.Duration("keep", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3660));
        var keyFile = reader.OptionalText("key-file") is null ? null : reader.FullPath("key-file");
        var location = reader.OptionalText("location");
        var restores = reader.Switch(RestoreKey);
        var handoverTimeout = reader.Duration("handover-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10));
        var need = location is null ? "needs a location"
            : !isAlone ? "needs a cluster of one: restore several members with 'archive restore --production'"
            : !journal.IsFile ? "needs the journal in the data directory"
            : null;
        if (restores && need is not null)
        {
            reader.Refuse(RestoreKey, "on", need);
        }

        if (location is null)
        {
            return null;
        }

        try
        {
            // This makes no request, so a node also starts during an outage of the store.
            ObjectStore.Open(location, keyFile).Dispose();
        }
        catch (ObjectStoreException cause)
        {
            reader.Refuse("location", ObjectStore.Describe(location), $"must be usable. {cause.Message.TrimEnd('.')}");
        }

        return new(location, keyFile, every, baseEvery, keep) { RestoresWhenEmpty = restores, HandoverTimeout = handoverTimeout };
    }

    /// <summary>A location can hold a secret.</summary>
    public override string ToString() => ObjectStore.Describe(Location);
}
