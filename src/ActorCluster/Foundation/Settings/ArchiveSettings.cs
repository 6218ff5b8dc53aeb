using ActorCluster.ObjectStores;

namespace ActorCluster.Settings;

/// <summary><c>actorcluster.archive</c>.</summary>
internal sealed record ArchiveSettings(string Location, string? KeyFile, TimeSpan Every, TimeSpan BaseEvery, TimeSpan Keep)
{
    private static readonly TimeSpan LongestGrace = TimeSpan.FromHours(6);

    /// <summary>Objects outlive the window, so that a restore from its start can finish.</summary>
    public long DeleteAfterMs => (long)(Keep + (Keep < LongestGrace ? Keep : LongestGrace)).TotalMilliseconds;

    /// <summary>Returns null if no location is set.</summary>
    public static ArchiveSettings? Read(SettingsReader reader)
    {
        var every = reader.Duration("every", TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(5));
        var baseEvery = reader.Duration("base-every", TimeSpan.FromSeconds(1), TimeSpan.FromDays(30));
        var keep = reader.Duration("keep", TimeSpan.FromSeconds(1), TimeSpan.FromDays(3660));
        var keyFile = reader.OptionalText("key-file") is null ? null : reader.FullPath("key-file");
        if (reader.OptionalText("location") is not { } location)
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

        return new(location, keyFile, every, baseEvery, keep);
    }

    /// <summary>A location can hold a secret.</summary>
    public override string ToString() => ObjectStore.Describe(Location);
}
