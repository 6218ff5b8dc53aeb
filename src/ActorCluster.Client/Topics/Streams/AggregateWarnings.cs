using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>Reports why an aggregate loads more slowly than it could, once for a client and its spaces.</summary>
internal sealed class AggregateWarnings
{
    private const string NotCopied = "copy";

    private readonly ConcurrentDictionary<(Type Aggregate, string Kind), bool> _reported = new();

    /// <summary>A client without a host has no logger, and traces its warnings.</summary>
    public ILogger? Log { get; set; }

    public void NoSnapshot(Type aggregate, string kind, string cause)
    {
        if (!_reported.TryAdd((aggregate, kind), true))
        {
            return;
        }

        if (Log is null)
        {
            Trace.TraceWarning($"No snapshot of {aggregate} is stored: {cause}");
            return;
        }

        Log.LogWarning("No snapshot of {Type} is stored: {Cause}", aggregate.ToString(), cause);
    }

    public void NoCopy(Type aggregate, string cause)
    {
        if (!_reported.TryAdd((aggregate, NotCopied), true))
        {
            return;
        }

        if (Log is null)
        {
            Trace.TraceWarning($"Each load of {aggregate} applies its events again, because it is mutable and cannot be copied: {cause}");
            return;
        }

        Log.LogWarning(
            "Each load of {Type} applies its events again, because it is mutable and cannot be copied: {Cause}",
            aggregate.ToString(), cause);
    }
}
