using Akka.Event;

namespace ActorCluster.Runtime;

/// <summary>For a task that belongs to one connection or call, and that no caller awaits. Recurring work belongs to the runner.</summary>
internal static class TaskObservation
{
    /// <summary>Reports the task's exception, if it ends with one. A cancellation is no failure.</summary>
    /// <param name="task">The task.</param>
    /// <param name="name">A noun phrase, such as "the renewal of leases".</param>
    /// <param name="log">Null writes the first failure of each kind to standard error.</param>
    public static void Observe(this Task task, string name, ILoggingAdapter? log = null)
    {
        if (!task.IsCompletedSuccessfully)
        {
            ReportWhenEnded(task, name, log);
        }
    }

    private static void ReportWhenEnded(Task task, string name, ILoggingAdapter? log) =>
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Report(task.Exception?.GetBaseException(), name, log));

    private static void Report(Exception? cause, string name, ILoggingAdapter? log)
    {
        if (cause is null)
        {
            return;
        }

        if (log is null)
        {
            ObserverFailures.Report(name, cause);
        }
        else
        {
            log.Warning(cause, "A background task failed: {0}.", name);
        }
    }
}
