using System.Text.Json;

namespace ActorCluster.Client;

/// <summary>Reads and writes fields that may be absent or null.</summary>
internal static class JsonFields
{
    public static JsonElement? Optional(this JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string? Text(this JsonElement json, string name) => json.Optional(name)?.GetString();

    public static T Word<T>(this JsonElement json, string name)
        where T : struct, Enum => Enum.Parse<T>(json.Text(name)!, ignoreCase: true);

    public static void WriteOptional(this Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
        {
            json.WriteText(name, text);
        }
    }
}
