using System.Collections.Concurrent;

namespace ActorCluster.Runtime;

/// <summary>
/// Reports exceptions from an application's loggers and listeners. They run inside the node's own work, which must continue if they throw.
/// </summary>
internal static class ObserverFailures
{
    private static readonly ConcurrentDictionary<(string Observer, Type Failure), bool> Reported = new();

    /// <summary>Writes the first failure of each kind to standard error, because the logger itself may be failing.</summary>
    public static void Report(string observer, Exception cause)
    {
        if (Reported.TryAdd((observer, cause.GetType()), true))
        {
            // Write on another thread, because standard error may block or fail too.
            Task.Run(() => Console.Error.WriteLine($"ActorCluster goes on, although {observer} has thrown: {cause}"))
                .Observe("standard error");
        }
    }
}
