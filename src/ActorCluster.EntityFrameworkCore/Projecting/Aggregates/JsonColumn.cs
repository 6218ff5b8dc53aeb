using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>Converts the members that an aggregate's table stores as JSON text. It is public because compiled models call it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class JsonColumn
{
    private const string ValueName = "value";

    /// <summary>Marks a text that follows the application's options.</summary>
    private const string MarkName = "custom";

    /// <summary>EF Core shares a model among the hosts of a process, and a compiled model is static, so no model can hold these.</summary>
    private static readonly ConcurrentDictionary<Type, ValueSerializer> s_byAggregate = new();

    /// <summary>Returns the text of a member of <typeparamref name="TAggregate"/>, with the client's JSON options.</summary>
    /// <exception cref="JsonException">The value would not come back equal.</exception>
    public static string Write<TAggregate, TMember>(TMember value)
    {
        try
        {
            return TextOf(value, ValuesOf(typeof(TAggregate)));
        }
        catch (Exception cause) when (cause is JsonException or NotSupportedException && IsDefault(value))
        {
            // Compiling a model converts each struct's default, without the client's options. An ImmutableArray's has no JSON at all.
            return "";
        }
    }

    /// <summary>Returns the member of <typeparamref name="TAggregate"/> that a text holds.</summary>
    /// <exception cref="JsonException">The text does not fit the member, or needs JSON options that this process lacks.</exception>
    public static TMember Read<TAggregate, TMember>(string json)
    {
        // A migration also fills a new column with empty texts, until the table has written its rows again.
        if (json.Length == 0)
        {
            return default!;
        }

        if (FindMarked(json) is not { } stored)
        {
            return ValueSerializer.Default.Read<Member<TMember>>(json)!.Value;
        }

        var values = ValuesOf(typeof(TAggregate));
        var value = values.Read<TMember>(Json.Raw(stored))!;
        if (values == ValueSerializer.Default && !JsonElement.DeepEquals(stored, Parse(values.WriteUnverified(value, typeof(TMember)))))
        {
            throw new JsonException(
                $"a {typeof(TMember).Name} in the table of {typeof(TAggregate).Name} was written with a client's JSON options: "
                + "give this host's client the same options, and call AddAggregateTables");
        }

        return value;
    }

    internal static void Use(Type aggregate, ValueSerializer values) => s_byAggregate[aggregate] = values;

    private static ValueSerializer ValuesOf(Type aggregate) => s_byAggregate.GetValueOrDefault(aggregate, ValueSerializer.Default);

    private static bool IsDefault<TMember>(TMember value) => RuntimeHelpers.Equals(value, default(TMember));

    private static string TextOf<TMember>(TMember value, ValueSerializer values)
    {
        var verified = values.WriteReadable(new Member<TMember>(value));
        return values == ValueSerializer.Default
            ? verified.ToString()
            : $$"""{"{{ValueName}}":{{values.WriteUnverified(value, typeof(TMember))}},"{{MarkName}}":true}""";
    }

    private static JsonElement? FindMarked(string json) =>
        json.Contains(MarkName, StringComparison.Ordinal) && Parse(json) is var text && text.TryGetProperty(MarkName, out _)
            ? text.GetProperty(ValueName)
            : null;

    private static JsonElement Parse(Client.Bytes json) => JsonElement.Parse(json.Span, new() { MaxDepth = Json.MaxDepth });

    /// <summary>Lets the serializer verify that a value comes back as its member's declared type.</summary>
    private sealed record Member<T>(T Value);
}
