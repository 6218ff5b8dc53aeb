using System.Text.Json;
using ActorCluster.Client.Hosting.Services;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Worker;

/// <summary>The converter of a worker that refuses a stored value instead of reading a renamed member as its default.</summary>
/// <param name="values">Converts the values.</param>
/// <param name="exempt">Null if the check applies to all instances.</param>
/// <param name="log">Gets each refusal.</param>
internal sealed partial class RenameGuard(ClusterDataConverter values, EarlierWork? exempt, ILogger<RenameGuard> log) : DataConverter
{
    private ClusterDataConverter Values => values;

    /// <exception cref="InvalidOperationException">The application has its own converter, whose names are unknown.</exception>
    public static void Wrap(DurableTaskWorkerOptions options, ILoggerFactory logs)
    {
        var own = options.DataConverter;
        var values = (own as RenameGuard)?.Values ?? own as ClusterDataConverter
            ?? throw new InvalidOperationException($"UseRenameCheck cannot check what {own.GetType().Name} reads: remove one of them");
        options.DataConverter = new RenameGuard(values, exempt: null, logs.CreateLogger<RenameGuard>());
    }

    /// <summary>With the new defaults, checks the instances that have begun with them.</summary>
    public static void WrapByDefault(DurableTaskWorkerOptions options, IServiceProvider host)
    {
        if (!NewDefaults.Of(host).ChecksRenames || options.DataConverter is RenameGuard)
        {
            return;
        }

        var log = host.GetRequiredService<ILogger<RenameGuard>>();
        if (options.DataConverter is ClusterDataConverter values)
        {
            options.DataConverter = new RenameGuard(values, host.GetRequiredService<EarlierWork>(), log);
        }
        else
        {
            LogSkipped(log, options.DataConverter.GetType().Name);
        }
    }

    public override string? Serialize(object? value) => values.Serialize(value);

    public override object? Deserialize(string? data, Type targetType)
    {
        if (values.FindRename(data, targetType) is not { } problem || exempt?.HasValue(data!) == true)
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
