using System.Collections;
using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>A workflow's input, result or signal, with the type as which its receiver reads it.</summary>
internal readonly record struct DeclaredValue(object? Value, Type Type)
{
    public static DeclaredValue Of<T>(T value) => new(value, typeof(T));
}

/// <summary>
/// Finds a value that its declared type would not keep, such as a subclass without <c>[JsonDerivedType]</c>. The SDK passes each value on
/// as an object, so its converter cannot notice that. Thread-safe.
/// </summary>
internal sealed partial class DeclaredTypes
{
    private readonly ConcurrentDictionary<(Type Actual, Type Declared), bool> _warned = [];

    /// <summary>Whether the host's defaults refuse such a value. Otherwise each pair of types gets one warning.</summary>
    public bool Refuses { get; set; }

    public ILogger? Log { get; set; }

    /// <param name="declared">The value.</param>
    /// <param name="values">The application's serializer.</param>
    /// <param name="refuses">Replaces <see cref="Refuses"/>, for an instance that keeps its own defaults.</param>
    /// <exception cref="JsonException">The value is refused.</exception>
    public void Check(DeclaredValue declared, ValueSerializer values, bool? refuses = null)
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

        try
        {
            values.ForWorkflows.WriteUnverified(value, type);
        }
        catch (JsonException loss) when (!(refuses ?? Refuses))
        {
            if (Log is not null && _warned.TryAdd((value.GetType(), type), true))
            {
                LogLoss(Log, loss.Message);
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "A workflow's value does not arrive whole, and the defaults of 0.11 refuse it: {Loss}")]
    private static partial void LogLoss(ILogger log, string loss);
}
