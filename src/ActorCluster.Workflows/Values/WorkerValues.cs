using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Values;

/// <summary>How a host's worker converts and checks the values of its tasks.</summary>
internal sealed class WorkerValues(IOptionsMonitor<DurableTaskWorkerOptions> options, DeclaredTypes declared)
{
    /// <summary>The converter that the SDK uses.</summary>
    public DataConverter Converter => options.CurrentValue.DataConverter;

    /// <exception cref="System.Text.Json.JsonException">The defaults of the item's instance refuse the value.</exception>
    public void Check(HeldItem item, DeclaredValue value)
    {
        if (Converter is IOwnConverter { Serializer: { } serializer })
        {
            declared.Check(value, serializer, item.Defaults.RefusesLossyTypedValues);
        }
    }
}
