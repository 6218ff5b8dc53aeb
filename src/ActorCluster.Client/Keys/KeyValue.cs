using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>A key with its value.</summary>
/// <param name="Key">The key; <c>ToString()</c> gives its text.</param>
/// <param name="Value">The value; <c>ToString()</c> gives its text.</param>
/// <param name="Version">How often it was written since it was created: 1 for a new key.</param>
/// <param name="CreateRevision">The store's revision when the key was created.</param>
/// <param name="ModRevision">The store's revision when the value was written.</param>
public sealed record KeyValue(Bytes Key, Bytes Value, long Version, long CreateRevision, long ModRevision)
{
    internal Attached<ValueSerializer> Values { get; init; }

    internal Attached<SpaceBinding> Origin { get; init; }

    /// <summary>The value as an object, read from JSON. A <see cref="string"/> is the value's plain text.</summary>
    /// <exception cref="System.Text.Json.JsonException">The value does not fit the type.</exception>
    public T? ValueAs<T>() => (Values.Value ?? ValueSerializer.Default).ReadKeyValue<T>(Value);
}

/// <summary>What became of a write that depends on the key's version.</summary>
/// <param name="IsDone">Whether it was done; if not, the key had another version.</param>
/// <param name="Revision">The store's revision after it.</param>
/// <param name="Found">What is there instead, if it was not done; null: the key does not exist.</param>
public sealed record ConditionalWrite(bool IsDone, long Revision, KeyValue? Found);
