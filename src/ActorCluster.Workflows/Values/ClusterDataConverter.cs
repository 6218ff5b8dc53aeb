using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Commits;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Values;

/// <summary>Converts inputs, results and state with the checks of keys and events, and reads names in any case.</summary>
internal sealed class ClusterDataConverter(ValueSerializer values) : DataConverter, IOwnConverter
{
    public ValueSerializer Serializer => values;

    public override string? Serialize(object? value) => value switch
    {
        null => null,
        CommitInput input => PlaceholderFor(input),
        DecisionInput => DecisionInput.Placeholder,

        // The SDK wraps an activity's input in such an array.
        object?[] items when items.GetType() == typeof(object[]) =>
            $"[{string.Join(',', items.Select(each => Serialize(each) ?? "null"))}]",
        _ => values.ForWorkflows.Write(value).ToString(),
    };

    /// <summary>The SDK for JavaScript sends an empty string for no value.</summary>
    public override object? Deserialize(string? data, Type targetType) =>
        string.IsNullOrEmpty(data) ? null
        : targetType == typeof(Bytes) ? (Bytes)data
        : JsonSerializer.Deserialize(data, values.ContractOf(targetType));

    /// <summary>Describes a stored value that a class would lose, because a member was renamed; null if there is none.</summary>
    public string? FindRename(string? data, Type targetType) =>
        !string.IsNullOrEmpty(data) && targetType != typeof(Bytes)
        && RenamedMembers.Find(JsonElement.Parse(data, NodeCalls.AnyDepth), values.ContractOf(targetType)) is { } loss
            ? $"a stored value does not fit its class: {targetType.Name}{loss.Path} {loss.Reason}"
            : null;

    /// <summary>The worker sends the message in place of the input.</summary>
    private string PlaceholderFor(CommitInput input)
    {
        input.MessageWith(values);
        return DecisionInput.Placeholder;
    }
}
