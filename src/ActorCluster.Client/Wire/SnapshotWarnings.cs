using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorCluster.Client.Wire;

/// <summary>Reports why an aggregate has no snapshot, once for a client and its spaces.</summary>
internal sealed class SnapshotWarnings
{
    private readonly ConcurrentDictionary<(string Aggregate, string Kind), bool> _reported = new();

    /// <summary>Receives the aggregate's class and the cause. A client without a host has no logger, and traces them.</summary>
    public Action<string, string> Report { get; set; } =
        (aggregate, cause) => Trace.TraceWarning($"No snapshot of {aggregate} is stored: {cause}");

    public void Once(string aggregate, string kind, string cause)
    {
        if (_reported.TryAdd((aggregate, kind), true))
        {
            Report(aggregate, cause);
        }
    }
}
