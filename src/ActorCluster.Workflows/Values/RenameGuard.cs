using System.Text.Json;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Tasks;
using DurableTask.Core;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Values;

/// <summary>The converter of a worker that refuses a stored value instead of reading a renamed member as its default.</summary>
/// <param name="values">Converts the values.</param>
/// <param name="log">Gets each refusal.</param>
internal sealed partial class RenameGuard(ClusterDataConverter values, ILogger<RenameGuard> log) : DataConverter, IOwnConverter
{
    public ValueSerializer Serializer => values.Serializer;

    /// <summary>
    /// An entity's values are always checked. The SDK converts events outside their turn's flow, but only for unwatched code, which has no
    /// <see cref="SignalReader"/> and no check.
    /// </summary>
    private static bool IsChecked =>
        HeldItem.Current is { } item ? !item.Earlier.OverlooksRenames : !OrchestrationContext.IsOrchestratorThread;

    public static void Wrap(DurableTaskWorkerOptions options, IServiceProvider host)
    {
        var log = host.GetRequiredService<ILogger<RenameGuard>>();
        if (options.DataConverter is ClusterDataConverter values)
        {
            options.DataConverter = new RenameGuard(values, log);
        }
        else if (options.DataConverter is not RenameGuard)
        {
            LogSkipped(log, options.DataConverter.GetType().Name);
        }
    }

    public override string? Serialize(object? value) => values.Serialize(value);

    public override object? Deserialize(string? data, Type targetType)
    {
        if (!IsChecked || values.FindRename(data, targetType) is not { } problem)
        {
            return values.Deserialize(data, targetType);
        }

        // A replay that this exception cuts short is reported only as a mismatch.
        LogRefusal(log, problem);
        throw new JsonException(problem);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A workflow cannot continue: {Problem}")]
    private static partial void LogRefusal(ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Workflows get no check for renamed members, because {Converter} reads them")]
    private static partial void LogSkipped(ILogger log, string converter);
}
