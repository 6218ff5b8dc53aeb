using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Sagas.Typed;

/// <summary>Lays a step's changes over the JSON of a state. A null among them also stands for a property that is gone.</summary>
internal static class StateOverlay
{
    /// <summary>Changes <paramref name="fields"/>, and returns them.</summary>
    public static JsonObject Apply(JsonObject fields, JsonObject changes, JsonTypeInfo declared)
    {
        foreach (var (name, value) in changes)
        {
            fields[name] = value?.DeepClone();
        }

        var contract = PlaceDiscriminator(fields, declared);
        foreach (var name in fields.Where(each => each.Value is null).Select(each => each.Key).Where(IsGone).ToList())
        {
            fields.Remove(name);
        }

        return fields;

        bool IsGone(string name) => (contract.ElementType ?? PropertyOf(contract, name)?.PropertyType) is { } type
            ? type.IsValueType && Nullable.GetUnderlyingType(type) is null && changes.ContainsKey(name)
                && (PropertyOf(declared, name) is not null || !ReadsNull(declared.Options.GetTypeInfo(type)))
            : declared.PolymorphismOptions is not null && !contract.Properties.Any(property => property.IsExtensionData);
    }

    public static JsonPropertyInfo? PropertyOf(JsonTypeInfo contract, string name)
    {
        var comparison = contract.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return contract.Properties.FirstOrDefault(each => each.Name.Equals(name, comparison));
    }

    /// <summary>A struct such as <see cref="JsonElement"/> can hold a null.</summary>
    private static bool ReadsNull(JsonTypeInfo type)
    {
        try
        {
            JsonSerializer.Deserialize("null"u8, type);
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>A step may return another subclass. The reader needs its name before all properties, and none for the base class.</summary>
    /// <returns>The contract of the class that the fields now name.</returns>
    private static JsonTypeInfo PlaceDiscriminator(JsonObject fields, JsonTypeInfo declared)
    {
        if (declared.PolymorphismOptions is not { TypeDiscriminatorPropertyName: var name } subclasses)
        {
            return declared;
        }

        var discriminator = fields[name];
        fields.Remove(name);
        if (discriminator is null)
        {
            return declared;
        }

        fields.Insert(fields.IndexOf("$id") + 1, name, discriminator);
        var named = subclasses.DerivedTypes.FirstOrDefault(each => $"{each.TypeDiscriminator}" == $"{discriminator}");
        return named.DerivedType is { } type ? declared.Options.GetTypeInfo(type) : declared;
    }
}
