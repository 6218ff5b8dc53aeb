using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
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
        : values.ReadStored(((Bytes)data).Span, targetType);

    /// <summary>The worker sends the message in place of the input.</summary>
    private string PlaceholderFor(CommitInput input)
    {
        input.MessageWith(values);
        return DecisionInput.Placeholder;
    }
}
