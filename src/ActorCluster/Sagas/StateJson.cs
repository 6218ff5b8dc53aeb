using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace ActorCluster.Sagas;

/// <summary>The typed state of a saga as JSON, and its changes as the outputs of steps.</summary>
/// <param name="definition">The definition's name, for errors.</param>
/// <param name="options">The application's own; null for <see cref="ApplicationJson"/>.</param>
internal sealed class StateJson<TState>(string definition, JsonSerializerOptions? options)
    where TState : class
{
    // Made at their first use: the application may still add converters after it has named the definition.
    private JsonSerializerOptions ForWriting => field ??= StateContracts.Faithful(options ?? ApplicationJson.Writing);

    private JsonSerializerOptions ForState => field ??= options is null ? StateContracts.Faithful(ApplicationJson.Reading) : ForWriting;

    private JsonSerializerOptions ForInput =>
        field ??= options is null ? StateContracts.Faithful(ApplicationJson.ReadingInput) : ForWriting;

    private JsonSerializerOptions ForChecking => field ??= StateContracts.RefusingSubclasses(ForWriting);

    /// <summary>The properties that differ, with their later values.</summary>
    public static JsonObject Changes(JsonObject before, JsonObject after) => new(
        from name in after.Concat(before).Select(property => property.Key).Distinct()
        where !JsonNode.DeepEquals(before[name], after[name]) || !before.ContainsKey(name)
        select KeyValuePair.Create(name, after[name]?.DeepClone()));

    public JsonObject Write(TState state) => Parse(Writing(json => JsonSerializer.Serialize(state, json)))
        ?? throw new InvalidOperationException($"the state of saga definition '{definition}' must be an object in JSON");

    public string TextOf(object value) => JsonText.Of(JsonNode.Parse(Writing(json => JsonSerializer.Serialize(value, json))));

    public T Read<T>(string text, bool isNew = false) =>
        Convert(ForInput, json => JsonSerializer.Deserialize<T>(text.Length == 0 ? "null" : text, json), isNew)
        ?? throw new JsonException($"a {typeof(T).Name} is needed");

    public TState Merge(TState state, string output)
    {
        var changes = output.Length == 0 ? [] : Parse(output) ?? throw new JsonException("an object is needed");
        var fields = Overlay(Write(state), changes);
        var merged = StateOf(fields);

        // A null that the options leave out of the JSON has got the value of its initializer again.
        var cleared = new JsonObject(
            from property in Contract().Properties
            where !fields.ContainsKey(property.Name) && property is { Get: { } get, IsExtensionData: false }
                && get(state) is null && get(merged) is not null
            select KeyValuePair.Create(property.Name, (JsonNode?)null));
        return cleared.Count == 0 ? merged : StateOf(Overlay(Overlay(Write(state), cleared), changes));
    }

    /// <summary>Names a change that the next step will not find; null if there is none.</summary>
    public string? LossOf(JsonObject changes, JsonObject after)
    {
        try
        {
            var read = StateOf(Overlay(after.DeepClone().AsObject(), changes));
            var again = Write(read);

            // A property that is written differently each time, such as an encrypted one, cannot be compared.
            JsonObject? twice = null;
            var lost = changes.Where(change => !JsonNode.DeepEquals(change.Value, again[change.Key])).Select(change => change.Key)
                .Where(name => JsonNode.DeepEquals(again[name], (twice ??= Write(read))[name])).ToList();
            return lost.Count > 0
                ? $"the change of '{string.Join("', '", lost)}' is lost: {typeof(TState).Name} does not read it back from JSON"
                : null;
        }
        catch (Exception cause)
        {
            // Constructors and converters throw all kinds. The action is done, and must not be repeated for that.
            return $"{StoredState.Unreadable}: {cause.Message}";
        }
    }

    /// <summary>Names an object that the next step will find as one of its base classes; null if there is none.</summary>
    public string? SubclassIn(TState state)
    {
        try
        {
            Convert(ForChecking, json => JsonSerializer.SerializeToUtf8Bytes(state, json));
            return null;
        }
        catch (StateContracts.SubclassException found)
        {
            return found.Message;
        }
    }

    /// <summary>The path of a property that a step's output has set, and that the type does not have; null if there is none.</summary>
    /// <exception cref="JsonException">A value does not fit its property.</exception>
    public string? UnknownIn(string output) => output.Length == 0 ? null : UnknownIn(Parse(output), typeof(TState));

    private string? UnknownIn(JsonNode? stored, Type type)
    {
        if (stored is null or JsonValue)
        {
            return null;
        }

        var contract = Writing(json => json.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type));
        var paths = (stored, contract) switch
        {
            (JsonArray items, { ElementType: { } element }) => items.Select(item => UnknownIn(item, element)),
            (JsonObject items, { ElementType: { } element }) => items.Select(item => UnknownIn(item.Value, element)),
            (JsonObject fields, { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null })
                when !contract.Properties.Any(property => property.IsExtensionData) =>
                fields.Where(each => each.Value is not null && !each.Key.StartsWith('$')).Select(each => PathOf(each.Key, each.Value)),
            _ => [],
        };
        return paths.FirstOrDefault(path => path is not null);

        string? PathOf(string name, JsonNode? value)
        {
            if (StateOverlay.PropertyOf(contract, name) is not { } known)
            {
                return name;
            }

            if (options is null && value is JsonValue && contract.NumberHandling is null
                && known is { Set: not null, CustomConverter: null, NumberHandling: null })
            {
                EnsureFits(value, known);
            }

            var isRead = known is { CustomConverter: null } and not { Set: null, AssociatedParameter: null };
            return isRead && UnknownIn(value, known.PropertyType) is { } inner ? $"{name}.{inner}" : null;
        }
    }

    /// <summary>Reading the whole state would not fail for a field or a private setter: it would leave all of those out.</summary>
    private void EnsureFits(JsonNode value, JsonPropertyInfo property)
    {
        try
        {
            value.Deserialize(property.PropertyType, ForState);
        }
        catch (JsonException cause)
        {
            throw new JsonException($"'{property.Name}' is no {property.PropertyType.Name}", cause);
        }
    }

    /// <summary>The serializer's own nodes ignore case, which the keys of a dictionary do not.</summary>
    private static JsonObject? Parse(string json) => JsonNode.Parse(json, null, new() { MaxDepth = JsonText.MaxDepth }) as JsonObject;

    private TState StateOf(JsonObject fields) => Convert(ForState, json => fields.Deserialize<TState>(json))!;

    private T Convert<T>(JsonSerializerOptions json, Func<JsonSerializerOptions, T> convert, bool isNew = false) =>
        options is null ? ApplicationJson.Convert(convert, json, JsonSerializerOptions.Web, isNew) : convert(json);

    private T Writing<T>(Func<JsonSerializerOptions, T> write) => Convert(ForWriting, write);

    private JsonObject Overlay(JsonObject fields, JsonObject changes) => StateOverlay.Apply(fields, changes, Contract());

    private JsonTypeInfo Contract() => Writing(json => json.GetTypeInfo(typeof(TState)));
}
