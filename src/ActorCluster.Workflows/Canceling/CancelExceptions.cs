using ActorCluster.Client;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Canceling;

/// <summary>The exceptions by which a worker's code learns of a cancel.</summary>
internal static class CancelExceptions
{
    public const string ErrorType = "Canceled";

    private const int NoTask = -1;

    /// <summary>What a worker of the plain SDK gets.</summary>
    public static TaskFailedException FailedTask(string name) =>
        new(name, NoTask, new TaskFailureDetails(ErrorType, WorkflowCanceledException.DefaultMessage, null, null, null));

    /// <summary>Whether an exception is the cancel, or wraps nothing else.</summary>
    public static bool IsCancel(Exception? thrown) => thrown switch
    {
        null => false,
        WorkflowCanceledException or TaskFailedException { TaskId: NoTask, FailureDetails.ErrorType: ErrorType } => true,
        ActorClusterException { Code: ErrorType } => true,
        AggregateException { InnerExceptions.Count: > 0 } all => all.InnerExceptions.All(IsCancel),
        _ => IsCancel(thrown.InnerException),
    };
}
