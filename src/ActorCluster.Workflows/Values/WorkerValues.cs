using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Values;

/// <summary>How a host's worker converts and checks the values of its tasks.</summary>
internal sealed class WorkerValues(IOptionsMonitor<DurableTaskWorkerOptions> options)
{
    public DurableTaskWorkerOptions Options => options.CurrentValue;

    /// <summary>The converter that the SDK uses.</summary>
    public DataConverter Converter => Options.DataConverter;

    /// <summary>The SDK splits a longer timer into several.</summary>
    public TimeSpan LongestTimer => options.CurrentValue.MaximumTimerInterval;

    /// <exception cref="System.Text.Json.JsonException">Its declared type would lose a part of the value.</exception>
    public void Check(HeldItem item, DeclaredValue value)
    {
        if (!item.Earlier.PassesLossyValues && Converter is IOwnConverter { Serializer: { } serializer })
        {
            try
            {
                DeclaredTypes.Check(value, serializer);
            }
            catch (Exception thrown) when (ExceptionOrigins.Note(thrown, ExceptionOrigin.Client))
            {
                throw;
            }
        }
    }

    /// <summary>Checks what a workflow or an entity stores for itself: its state, its next round's input, or a step's result.</summary>
    /// <param name="item">Null for an entity.</param>
    /// <param name="state">The value.</param>
    /// <exception cref="System.Text.Json.JsonException">A set or a dictionary would lose its comparer.</exception>
    public void CheckState(HeldItem? item, object? state)
    {
        if (item?.Earlier.PassesLossyValues != true && Converter is IOwnConverter { Serializer: { } serializer })
        {
            try
            {
                CollectionComparers.Require(state, serializer.ForWorkflows);
            }
            catch (Exception thrown) when (ExceptionOrigins.Note(thrown, ExceptionOrigin.Client))
            {
                throw;
            }
        }
    }
}
