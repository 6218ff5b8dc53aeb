using System.Collections.Concurrent;

namespace ActorCluster;

/// <summary>An application's loggers and listeners run within the node's work, which must go on if they throw.</summary>
internal static class ObserverFailures
{
    private static readonly ConcurrentDictionary<(string Observer, Type Failure), bool> Reported = new();

    /// <summary>Writes the first failure of each kind to standard error: the log itself may be what fails.</summary>
    public static void Report(string observer, Exception cause)
    {
        if (Reported.TryAdd((observer, cause.GetType()), true))
        {
            // Not on this thread, because standard error may block or fail too.
            _ = Task.Run(() => Console.Error.WriteLine($"ActorCluster goes on, although {observer} has thrown: {cause}"));
        }
    }
}
