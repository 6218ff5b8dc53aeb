using System.Text.Json;
using ActorCluster.Client.Hosting.Services;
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
/// <param name="host">The defaults of the host; null if the check applies to all instances.</param>
/// <param name="log">Gets each refusal.</param>
internal sealed partial class RenameGuard(ClusterDataConverter values, NewDefaults? host, ILogger<RenameGuard> log)
    : DataConverter, IOwnConverter
{
    public ValueSerializer Serializer => values.Serializer;

    private ClusterDataConverter Values => values;

    /// <summary>
    /// An entity's values have the host's defaults. The SDK converts events outside their turn's flow, but only those of instances with
    /// earlier defaults: the others have a <see cref="SignalReader"/>.
    /// </summary>
    private bool IsChecked => host is null
        || (HeldItem.Current?.Defaults.ChecksRenames ?? (host.ChecksRenames && !OrchestrationContext.IsOrchestratorThread));

    /// <exception cref="InvalidOperationException">The application has its own converter, whose names are unknown.</exception>
    public static void Wrap(DurableTaskWorkerOptions options, ILoggerFactory logs)
    {
        var own = options.DataConverter;
        var values = (own as RenameGuard)?.Values ?? own as ClusterDataConverter
            ?? throw new InvalidOperationException($"UseRenameCheck cannot check what {own.GetType().Name} reads: remove one of them");
        options.DataConverter = new RenameGuard(values, host: null, logs.CreateLogger<RenameGuard>());
    }

    /// <summary>Checks the instances that have begun with the new defaults, also in a host that no longer has those.</summary>
    public static void WrapByDefault(DurableTaskWorkerOptions options, IServiceProvider host)
    {
        var log = host.GetRequiredService<ILogger<RenameGuard>>();
        if (options.DataConverter is ClusterDataConverter values)
        {
            options.DataConverter = new RenameGuard(values, NewDefaults.Of(host), log);
        }
        else if (options.DataConverter is not RenameGuard && NewDefaults.Of(host).ChecksRenames)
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
