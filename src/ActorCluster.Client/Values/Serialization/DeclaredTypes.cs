using System.Collections;
using System.Text.Json;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>A workflow's input, result or signal, with the type as which its receiver reads it.</summary>
internal readonly record struct DeclaredValue(object? Value, Type Type)
{
    public static DeclaredValue Of<T>(T value) => new(value, typeof(T));
}

/// <summary>
/// Finds a value that its declared type would not keep, such as a subclass without <c>[JsonDerivedType]</c>. The SDK passes each value on
/// as an object, so its converter cannot notice that.
/// </summary>
internal static class DeclaredTypes
{
    /// <param name="declared">The value.</param>
    /// <param name="values">The application's serializer.</param>
    /// <exception cref="JsonException">The value is refused.</exception>
    public static void Check(DeclaredValue declared, ValueSerializer values)
    {
        var (value, type) = declared;
        if (value is null or Bytes || value.GetType() == type || type == typeof(object) || type.IsValueType)
        {
            return;
        }

        // The check would run a lazy sequence, which may have effects or yield its items only once.
        if (type.IsInterface && value is IEnumerable and not ICollection)
        {
            return;
        }

        values.ForWorkflows.WriteUnverified(value, type);
    }
}
