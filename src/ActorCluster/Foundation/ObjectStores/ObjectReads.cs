namespace ActorCluster.ObjectStores;

internal static class ObjectReads
{
    public static ObjectStoreException Missing(this IObjectStore store, string name) =>
        new(ObjectStoreFault.Altered, $"{store.Location}/{name} is missing");

    public static async Task<byte[]> RequireAsync(this IObjectStore store, string name, CancellationToken cancellation) =>
        await store.GetAsync(name, cancellation) ?? throw store.Missing(name);

    /// <summary>Returns null if the object is missing or altered, or needs another key. For callers that can replace it.</summary>
    public static async Task<byte[]?> FindIntactAsync(this IObjectStore store, string name, CancellationToken cancellation)
    {
        try
        {
            return await store.GetAsync(name, cancellation);
        }
        catch (ObjectStoreException cause) when (cause.Fault is ObjectStoreFault.Altered or ObjectStoreFault.WrongKey)
        {
            return null;
        }
    }
}
