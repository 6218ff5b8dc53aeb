using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Client.Values.Serialization;

/// <summary>A member whose change a service has declared, so that some of its stored values do not fit it.</summary>
/// <param name="Default">Replaces such a value.</param>
/// <param name="Respellings">The former texts of its enums, each with today's.</param>
internal sealed record ChangedMember(object? Default, IReadOnlyDictionary<string, string> Respellings);

/// <summary>
/// The members whose changes this process's services have declared. A reader turns to them only for data that it cannot read otherwise. An
/// enum's former text then gets its present one, a number or a Boolean becomes a string, and any other value the member's default.
/// </summary>
internal static class ChangedMembers
{
    private static ImmutableDictionary<(Type Owner, string Name), ChangedMember> s_all =
        ImmutableDictionary<(Type, string), ChangedMember>.Empty;

    /// <summary>Another object after each addition.</summary>
    public static ImmutableDictionary<(Type Owner, string Name), ChangedMember> All => Volatile.Read(ref s_all);

    public static void Add(Type owner, JsonPropertyInfo member, ChangedMember change) =>
        ImmutableInterlocked.AddOrUpdate(ref s_all, (owner, TypeFields.NameOf(member)), change, (_, _) => change);

    public static void Tolerate(JsonTypeInfo contract)
    {
        foreach (var member in contract.Kind == JsonTypeInfoKind.Object ? contract.Properties : [])
        {
            if (All.GetValueOrDefault((contract.Type, TypeFields.NameOf(member))) is { } change)
            {
                member.IsRequired = false;
                member.CustomConverter = (JsonConverter)Activator.CreateInstance(
                    typeof(Tolerant<>).MakeGenericType(member.PropertyType), change, member.CustomConverter)!;
            }
        }
    }

    /// <param name="change">The member's.</param>
    /// <param name="own">The member's own converter; null for none.</param>
    private sealed class Tolerant<T>(ChangedMember change, JsonConverter? own) : JsonConverter<T>
    {
        private JsonSerializerOptions? _options;

        public override bool HandleNull => true;

        public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            _options ??= own is null ? options : new(options) { Converters = { own } };
            var stored = JsonNode.Parse(ref reader);
            try
            {
                return typeof(T) == typeof(string) && stored is JsonValue scalar
                    ? (T)(object)scalar.ToString()
                    : Respelled(stored).Deserialize<T>(_options);
            }
            catch (Exception unfit) when (unfit is JsonException or NotSupportedException)
            {
                return (T?)change.Default;
            }
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            throw new NotSupportedException("these options only read");

        private JsonNode? Respelled(JsonNode? stored) => stored switch
        {
            _ when change.Respellings.Count == 0 => stored,
            JsonArray items => new JsonArray([.. items.Select(Respelled)]),
            JsonObject entries => new JsonObject(entries.Select(each => KeyValuePair.Create(Respelled(each.Key), Respelled(each.Value)))),
            JsonValue value when value.TryGetValue(out string? text) => Respelled(text),
            _ => stored?.DeepClone(),
        };

        private string Respelled(string text) => change.Respellings.GetValueOrDefault(text, text);
    }
}
