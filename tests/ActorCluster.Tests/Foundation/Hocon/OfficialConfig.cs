using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorCluster.Tests.Hocon;

/// <summary>What Akka.NET reads from settings.</summary>
internal static class OfficialConfig
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The settings as JSON in which every value is a text.</summary>
    public static string Show(Config config) => JsonOf(config.Root)!.ToJsonString(Plain);

    public static bool IsList(HoconValue value) => value.Values.Any(element => element.IsArray());

    /// <summary>The paths at which <paramref name="other"/> has not what <paramref name="one"/> has.</summary>
    public static IEnumerable<string> Differences(HoconValue one, HoconValue? other, string path)
    {
        if (one.GetObject() is { } o && other?.GetObject() is { } counterpart)
        {
            return o.Items.SelectMany(item => Differences(item.Value, counterpart.GetKey(item.Key), $"{path}.{item.Key}"));
        }

        return other is not null && JsonNode.DeepEquals(JsonOf(one), JsonOf(other)) ? [] : [path];
    }

    private static JsonNode? JsonOf(HoconValue value)
    {
        if (value.GetObject() is { } o)
        {
            return new JsonObject(o.Items.Select(item => KeyValuePair.Create(item.Key, JsonOf(item.Value))));
        }

        return IsList(value)
            ? new JsonArray([.. value.GetArray().Select(JsonOf)])
            : value.GetString() is { } text ? JsonValue.Create(text) : null;
    }
}
