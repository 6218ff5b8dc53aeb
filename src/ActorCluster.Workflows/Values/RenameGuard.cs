using System.Text.Json;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Workflows.Worker;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Values;

/// <summary>The converter of a worker that refuses a stored value instead of reading a renamed member as its default.</summary>
/// <param name="values">Converts the values.</param>
/// <param name="items">Null if the check applies to all instances.</param>
/// <param name="log">Gets each refusal.</param>
internal sealed partial class RenameGuard(ClusterDataConverter values, ItemDefaults? items, ILogger<RenameGuard> log) : DataConverter
{
    private ClusterDataConverter Values => values;

    /// <exception cref="InvalidOperationException">The application has its own converter, whose names are unknown.</exception>
    public static void Wrap(DurableTaskWorkerOptions options, ILoggerFactory logs)
    {
        var own = options.DataConverter;
        var values = (own as RenameGuard)?.Values ?? own as ClusterDataConverter
            ?? throw new InvalidOperationException($"UseRenameCheck cannot check what {own.GetType().Name} reads: remove one of them");
        options.DataConverter = new RenameGuard(values, items: null, logs.CreateLogger<RenameGuard>());
    }

    /// <summary>Checks the instances that have begun with the new defaults, also in a host that no longer has those.</summary>
    public static void WrapByDefault(DurableTaskWorkerOptions options, IServiceProvider host)
    {
        var log = host.GetRequiredService<ILogger<RenameGuard>>();
        if (options.DataConverter is ClusterDataConverter values)
        {
            options.DataConverter = new RenameGuard(values, host.GetRequiredService<ItemDefaults>(), log);
        }
        else if (options.DataConverter is not RenameGuard && NewDefaults.Of(host).ChecksRenames)
        {
            LogSkipped(log, options.DataConverter.GetType().Name);
        }
    }

    public override string? Serialize(object? value) => values.Serialize(value);

    public override object? Deserialize(string? data, Type targetType)
    {
        if (items is { MayCheck: false } || values.FindRename(data, targetType) is not { } problem || items?.IsChecked(data!) == false)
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
