using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Items;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// The turns whose code cannot go on as it should, although their responses are sound. The <see cref="WorkReporter"/> tells the cluster,
/// which shows each such instance as stalled until its next turn. Thread-safe.
/// </summary>
/// <param name="isHeld">Whether the worker still holds the item with a token.</param>
internal sealed class LateStalls(Predicate<string> isHeld)
{
    /// <summary>While the cluster takes no reports, further stalls are only in the log.</summary>
    private const int MaxWaiting = 10_000;
    private const int MaxCauseLength = 1000;

    /// <summary>By the token of the item with which the cluster gets the turn.</summary>
    private readonly ConcurrentDictionary<string, Stall> _waiting = [];

    public void Add(RunningTurn turn, string cause)
    {
        var start = turn.Request.NewEvents.FirstOrDefault(each => each.OrchestratorStarted is not null);
        if (start is not null && _waiting.Count < MaxWaiting)
        {
            _waiting[EarlyTurns.CarrierOf(turn.Token)] = new()
            {
                InstanceId = turn.InstanceId,
                ExecutionId = turn.ExecutionId ?? "",
                TurnUnixMs = start.Timestamp.ToDateTimeOffset().ToUnixTimeMilliseconds(),
                Cause = string.Concat(cause.EnumerateRunes().Take(MaxCauseLength)),
            };
        }
    }

    /// <summary>The stalls of the turns that the cluster has taken. It would ignore any other.</summary>
    public Dictionary<string, Stall> Due() => _waiting.Where(each => !isHeld(each.Key)).Take(WorkerProtocol.MaxStalls).ToDictionary();

    public void Remove(IEnumerable<string> tokens)
    {
        foreach (var token in tokens)
        {
            _waiting.TryRemove(token, out _);
        }
    }
}
