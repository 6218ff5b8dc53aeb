using Akka.Event;

namespace ActorCluster;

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
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Report(task.Exception?.GetBaseException(), name, log));
        }
    }

    private static void Report(Exception? cause, string name, ILoggingAdapter? log)
    {
        if (cause is not null && log is not null)
        {
            log.Warning(cause, "A background task failed: {0}.", name);
        }
        else if (cause is not null)
        {
            ObserverFailures.Report(name, cause);
        }
    }
}
