using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Worker;

/// <summary>The converter of a worker that refuses a stored value instead of reading a renamed member as its default.</summary>
internal sealed partial class RenameGuard(ClusterDataConverter values, ILogger<RenameGuard> log) : DataConverter
{
    /// <exception cref="InvalidOperationException">The application has its own converter, whose names are unknown.</exception>
    public static void Wrap(DurableTaskWorkerOptions options, ILoggerFactory logs) => options.DataConverter = options.DataConverter switch
    {
        RenameGuard guarded => guarded,
        ClusterDataConverter values => new RenameGuard(values, logs.CreateLogger<RenameGuard>()),
        var own => throw new InvalidOperationException($"UseRenameCheck cannot check what {own.GetType().Name} reads: remove one of them"),
    };

    public override string? Serialize(object? value) => values.Serialize(value);

    public override object? Deserialize(string? data, Type targetType)
    {
        if (values.FindRename(data, targetType) is not { } problem)
        {
            return values.Deserialize(data, targetType);
        }

        // A replay that this exception cuts short is reported only as a mismatch.
        LogRefusal(log, problem);
        throw new JsonException(problem);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "A workflow cannot continue: {Problem}")]
    private static partial void LogRefusal(ILogger log, string problem);
}
