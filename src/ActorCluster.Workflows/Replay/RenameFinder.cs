using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Replay;

/// <summary>The converter of a replay. It notes a stored value that the code's class would lose, because a member was renamed.</summary>
internal sealed class RenameFinder(ValueSerializer values) : DataConverter, IOwnConverter
{
    private readonly ClusterDataConverter _converter = new(values);
    private string? _finding;

    public ValueSerializer Serializer => values;

    /// <summary>The first finding since the last call; null if there is none.</summary>
    public string? Take() => Interlocked.Exchange(ref _finding, null);

    public override string? Serialize(object? value) => _converter.Serialize(value);

    public override object? Deserialize(string? data, Type targetType)
    {
        var value = _converter.Deserialize(data, targetType);
        if (!string.IsNullOrEmpty(data) && targetType != typeof(Bytes)
            && RenamedMembers.Find(JsonElement.Parse(data, NodeCalls.AnyDepth), values.ContractOf(targetType)) is { } loss)
        {
            _finding ??= $"a stored value does not fit its class: {targetType.Name}{loss.Path} {loss.Reason}";
        }

        return value;
    }
}
