namespace ActorCluster.ObjectStores;

/// <summary>Some S3 servers ignore "create if absent", or check it without a lock. A deposed leader could then replace history.</summary>
internal static class ConditionalWrites
{
    public const string Prefix = "probe-of-conditional-writes.";

    private const byte Racers = 4;

    /// <summary>Lets several writers race for one name, and then a late one. At most one may win, and its object must stay.</summary>
    /// <exception cref="ObjectStoreException">The store has failed the probe, or is unavailable.</exception>
    public static async Task ProbeAsync(IObjectStore store, CancellationToken cancellation)
    {
        var name = $"{Prefix}{Guid.NewGuid():N}";
        var hasWon = await Task.WhenAll(Enumerable.Range(0, Racers).Select(WriteAsync));
        var hasLateWriterWon = await WriteAsync(Racers);
        var stored = await store.GetAsync(name, cancellation);
        await DeleteIfAllowedAsync(store, name, cancellation);

        // The writer of the stored object may have been refused too, if its request was repeated.
        var isSound = !hasLateWriterWon && stored is [< Racers] && hasWon.Index().All(racer => !racer.Item || racer.Index == stored[0]);
        if (!isSound)
        {
            throw Missing(store.Location);
        }

        Task<bool> WriteAsync(int writer) => store.CreateAsync(name, new[] { (byte)writer }, cancellation);
    }

    public static ObjectStoreException Missing(string location) => new(
        ObjectStoreFault.Unusable,
        $"The store {location} does not support conditional writes (If-None-Match), so one writer could replace another's objects. "
        + "Upgrade its server, or use another store.");

    private static async Task DeleteIfAllowedAsync(IObjectStore store, string name, CancellationToken cancellation)
    {
        try
        {
            await store.DeleteAsync(name, cancellation);
        }
        catch (ObjectStoreException refusal) when (refusal.Fault == ObjectStoreFault.Unavailable)
        {
            // Immutable storage keeps a young object. This one has one byte, and no listing shows it. Retention reports its own failures.
        }
    }
}
