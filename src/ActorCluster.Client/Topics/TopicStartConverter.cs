using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Client;

/// <summary>Writes a <see cref="TopicStart"/> as its string. It is public for source-generated serializers.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TopicStartConverter : JsonConverter<TopicStart>
{
    /// <inheritdoc />
    public override TopicStart Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetString() switch
        {
            "first" => TopicStart.First,
            "last" => TopicStart.Last,
            "now" => TopicStart.Now,
            var text when long.TryParse(text, out var offset) => TopicStart.Offset(offset),
            _ => TopicStart.Time(reader.GetDateTimeOffset()),
        };

    /// <inheritdoc />
    public override void Write(Utf8JsonWriter writer, TopicStart value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteStringValue(value.ToString());
    }
}
