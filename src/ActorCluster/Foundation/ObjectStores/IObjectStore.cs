namespace ActorCluster.ObjectStores;

/// <summary>
/// Holds objects that never change: a folder, a bucket or a container. A name is a path with "/", relative to the location. An object is
/// read and written whole, so it should have a few megabytes at most. Calls may run concurrently, and each failure is an
/// <see cref="ObjectStoreException"/>.
/// </summary>
internal interface IObjectStore : IDisposable
{
    /// <summary>The store's address for messages. It has no secret.</summary>
    string Location { get; }

    /// <summary>Stores an object durably, unless the name is taken. A call that fails may still create the object, even later.</summary>
    /// <returns>False if the name is taken, which can be the result of this call's own earlier attempt.</returns>
    Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation);

    /// <returns>Null if there is no such object.</returns>
    Task<byte[]?> GetAsync(string name, CancellationToken cancellation);

    /// <summary>Lists the objects, at any depth, whose names start with a prefix. The names come in ordinal order.</summary>
    IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellation);

    /// <summary>Does nothing if there is no such object.</summary>
    Task DeleteAsync(string name, CancellationToken cancellation);
}

/// <param name="Name">The whole name, with the prefix that was listed.</param>
/// <param name="Bytes">The size in the store.</param>
/// <param name="Created">By the store's clock.</param>
internal readonly record struct StoredObject(string Name, long Bytes, DateTimeOffset Created);
