namespace ActorCluster.ObjectStores;

internal enum ObjectStoreFault
{
    /// <summary>The store cannot be reached, or has refused the call. A later call may succeed.</summary>
    Unavailable,

    /// <summary>The location or the key file is invalid, or the store lacks conditional writes.</summary>
    Unusable,

    /// <summary>An object differs from the one that was written.</summary>
    Altered,

    /// <summary>The key file does not fit an object.</summary>
    WrongKey,
}

/// <summary>The message is for an operator, and names the store.</summary>
internal sealed class ObjectStoreException(ObjectStoreFault fault, string message, Exception? cause = null) : IOException(message, cause)
{
    public ObjectStoreFault Fault { get; } = fault;
}
