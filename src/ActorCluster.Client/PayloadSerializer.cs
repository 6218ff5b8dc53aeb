using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>
/// Serializes values as a client does when it sends them, for code that stores them first, such as an outbox. The client later sends the
/// resulting <see cref="Bytes"/> unchanged. Each method throws a <see cref="System.Text.Json.JsonException"/> if a member would be lost.
/// </summary>
/// <param name="cluster">The client whose JSON options apply. With a mock or a wrapper, the default options apply.</param>
internal sealed class PayloadSerializer(IActorCluster cluster)
{
    private readonly ValueSerializer _values = (cluster as ActorClusterClient)?.Calls.Values ?? ValueSerializer.Default;

    /// <summary>The data of an event.</summary>
    public Bytes SerializeData(NewEvent @event)
    {
        ArgumentNullException.ThrowIfNull(@event);
        return @event.With(_values).Data;
    }

    /// <summary>The input of a saga.</summary>
    public Bytes SerializeSagaInput(object input) => _values.WriteInput(input);

    /// <summary>The input of a workflow.</summary>
    public Bytes SerializeWorkflowInput(object input) => _values.ForWorkflows.Write(input);
}
