using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Sagas.Typed;

/// <summary>The typed state of a saga as JSON, and its changes as the outputs of steps.</summary>
/// <param name="definition">The definition's name, for errors.</param>
/// <param name="options">The definition's own; null for those of the application.</param>
internal sealed class StateJson<TState>(string definition, JsonSerializerOptions? options)
    where TState : class
{
    /// <summary>Lists the keys that a step has removed from a dictionary or from extension data. Stored outputs hold this name.</summary>
    private const string Removed = "$removed";

    private ValueSerializer _application = ValueSerializer.Default;

    // Looked up at its use: the application may still add converters after it has named the definition.
    public ValueSerializer Values => options is null ? _application : ValueSerializer.For(options);

    /// <summary>The properties that differ, with their later values.</summary>
    public static JsonObject Changes(JsonObject before, JsonObject after) => new(
        from name in after.Concat(before).Select(property => property.Key).Distinct()
        where !JsonNode.DeepEquals(before[name], after[name]) || !before.ContainsKey(name)
        select KeyValuePair.Create(name, after[name]?.DeepClone()));

    /// <summary>Takes the serializer of the node at which the definition is registered.</summary>
    public void Use(ValueSerializer application) => _application = application;

    /// <summary>Writes a state that was read from JSON.</summary>
    public JsonObject Write(TState state) => FieldsOf(Values.WriteUnverified(state, typeof(TState)));

    /// <summary>Writes the state that an action has returned.</summary>
    /// <exception cref="SagaStepFailedException">The next step would get another state. The action is done, and is compensated.</exception>
    public JsonObject WriteResult(TState state)
    {
        try
        {
            return FieldsOf(Values.WriteReadable(state ?? throw new JsonException("the step has returned null instead of a state")));
        }
        catch (JsonException loss)
        {
            throw new SagaStepFailedException(loss.Message) { MayHaveHappened = true };
        }
    }

    /// <summary>The output of an action.</summary>
    /// <param name="mayListRemoved">False for a saga without a baseline, whose outputs have no such list.</param>
    /// <inheritdoc cref="WriteResult" path="/exception"/>
    public string OutputOf(JsonObject before, TState result, bool mayListRemoved)
    {
        var after = WriteResult(result);
        var changes = Changes(before, after);
        JsonArray removed = [.. before.Where(each => !after.ContainsKey(each.Key)).Select(each => (JsonNode)each.Key)];
        if (mayListRemoved && removed.Count > 0 && Values.ContractOf(result.GetType()) is var contract
            && (contract.KeyType is not null || contract.Properties.Any(property => property.IsExtensionData)))
        {
            changes[Removed] = removed;
        }

        return JsonText.Of(changes);
    }

    public string TextOf(object value) => Values.WriteInput(value).ToString();

    /// <summary>A string that holds JSON was sent as that JSON, and comes back as its text.</summary>
    public T Read<T>(string text) => typeof(T) == typeof(string) && text.AsSpan().TrimStart() is ['{' or '[', ..]
        ? (T)(object)text
        : Values.Read<T>(text.Length == 0 ? "null" : text) ?? throw new JsonException($"a {typeof(T).Name} is needed");

    public TState Merge(TState state, string output)
    {
        var changes = output.Length == 0 ? [] : Parse(output) ?? throw new JsonException("an object is needed");
        var contract = Values.ContractOf(typeof(TState));
        var fields = StateOverlay.Apply(Write(state), changes, contract);
        if (changes[Removed] is JsonArray removed)
        {
            removed.Select(name => $"{name}").Append(Removed).ToList().ForEach(name => fields.Remove(name));
        }

        return (TState)fields.Deserialize(contract)!;
    }

    /// <summary>The serializer's own nodes ignore case, which the keys of a dictionary do not.</summary>
    private static JsonObject? Parse(Bytes json) => JsonNode.Parse(json.Span, null, new() { MaxDepth = JsonText.MaxDepth }) as JsonObject;

    private JsonObject FieldsOf(Bytes json) =>
        Parse(json) ?? throw new InvalidOperationException($"the state of saga definition '{definition}' must be an object in JSON");
}
