using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Aggregates;

/// <summary>Reports what an aggregate leaves out, and why it loads more slowly than it could, once for a client and its spaces.</summary>
internal sealed class AggregateWarnings
{
    /// <summary>Any publisher can invent stored names.</summary>
    private const int MaxSkippedNames = 100;

    private readonly ConcurrentDictionary<(Type Aggregate, string Kind), bool> _reported = new();
    private readonly ConcurrentDictionary<(Type Aggregate, string Name), bool> _skipped = new();

    /// <summary>A client without a host has no logger, and traces its warnings.</summary>
    public ILogger? Log { get; set; }

    /// <summary>Call it when the application begins to use an aggregate.</summary>
    public void Announce<T>()
        where T : class
    {
        if (!IsNew(typeof(T), "start") || AggregateType<T>.Unchecked is not { Mistakes.Count: 0 } type)
        {
            return;
        }

        if (type.SkipsUnknownNames)
        {
            Warn($"{typeof(T).Name} has SkipOtherTypes, so it would load a wrong state after an event's class is renamed. "
                + "Remove the option unless the topic has events that this program does not declare: declared ones do not need it");
        }
    }

    public void Skipped(Type aggregate, string storedType)
    {
        if (!_skipped.ContainsKey((aggregate, storedType)) && _skipped.Count < MaxSkippedNames
            && _skipped.TryAdd((aggregate, storedType), true))
        {
            Warn($"{aggregate.Name} skips events of type '{storedType}' because of SkipOtherTypes. "
                + $"If their class was renamed, the state is wrong: give the class [EventType(\"{storedType}\")]");
        }
    }

    public void BadId(Type aggregate, string problem)
    {
        if (IsNew(aggregate, "id"))
        {
            Warn($"{aggregate.Name}.Id {problem}");
        }
    }

    public void NoSnapshot(Type aggregate, string kind, string cause)
    {
        if (IsNew(aggregate, $"snapshot {kind}"))
        {
            Warn($"No snapshot of {aggregate} is stored: {cause}");
        }
    }

    public void NoCopy(Type aggregate, string cause)
    {
        if (IsNew(aggregate, "copy"))
        {
            Warn($"Each load of {aggregate} applies its events again, because it is mutable and cannot be copied: {cause}. "
                + "If no code changes its states, declare [Aggregate(IsImmutable = true)]");
        }
    }

    private bool IsNew(Type aggregate, string kind) =>
        !_reported.ContainsKey((aggregate, kind)) && _reported.TryAdd((aggregate, kind), true);

    private void Warn(string warning)
    {
        if (Log is null)
        {
            Trace.TraceWarning(warning);
            return;
        }

        Log.LogWarning("{Warning}", warning);
    }
}
