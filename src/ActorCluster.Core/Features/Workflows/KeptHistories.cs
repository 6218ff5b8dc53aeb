using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// The histories that the worker of one stream keeps, so that a turn needs only the events that were added since. The node decides what
/// the worker keeps and forgets, and the stream is ordered, so the worker never lacks a history. This is not replicated.
/// </summary>
/// <param name="maxWeight">About how many bytes of the worker's heap the histories may take.</param>
/// <param name="maxLongWeight">The same for long histories with their live executions; 0 if they count as any other history.</param>
internal sealed class KeptHistories(long maxWeight = 8 << 20, long maxLongWeight = 0)
{
    /// <summary>Lighter histories are sent whole, so that short workflows leave nothing behind on the worker.</summary>
    private const int MinWeight = 4 << 10;

    private const int EventWeight = 256;

    /// <summary>The SDK has a copy of a live execution's history, and the worker has its steps.</summary>
    private const int CopiesOfLive = 3;

    /// <summary>Without this, the histories of ended instances would fill the budget, in each space that a worker serves.</summary>
    private const long MaxIdleMs = 60_000;

    private readonly Budget _short = new(maxWeight);
    private readonly Budget _long = new(maxLongWeight);
    private long _lastTurnUnixMs;

    /// <summary>The part of this history that the worker has; null if it has none.</summary>
    public HistoryMark? PrefixOf(string id, HistoryMark history) =>
        (_short.Find(id) ?? _long.Find(id)) is { } kept && kept.IsPrefixOf(history) ? kept : null;

    /// <summary>Whether the worker has room for the instance's live execution too.</summary>
    public bool HasRoomForLive(string id) => _long.Find(id) is not null;

    /// <summary>Notes a turn that is being sent. Returns whether the worker keeps its history; if not, it forgets the instance.</summary>
    public bool Note(LeasedItem turn)
    {
        _short.Remove(turn.Id);
        _long.Remove(turn.Id);
        _lastTurnUnixMs = turn.New[0].AtUnixMs;
        if (turn is not { Past: not null, History: { } history })
        {
            return false;
        }

        var kept = new Kept(history, (history.Bytes * sizeof(char)) + (history.Events * EventWeight), _lastTurnUnixMs);
        return (history.IsLong && _long.TryAdd(turn.Id, kept with { Weight = kept.Weight * CopiesOfLive }))
            || (kept.Weight >= MinWeight && _short.TryAdd(turn.Id, kept));
    }

    /// <summary>Returns the instances that the worker must forget. Call it only after all turns that were read have been noted.</summary>
    public List<string> Trim() => [.. _short.Trim(_lastTurnUnixMs - MaxIdleMs), .. _long.Trim(_lastTurnUnixMs - MaxIdleMs)];

    private readonly record struct Kept(HistoryMark History, long Weight, long AtUnixMs);

    private sealed class Budget(long maxWeight)
    {
        /// <summary>By instance ID, the least recently sent first.</summary>
        private readonly OrderedDictionary<string, Kept> _kept = [];

        private long _weight;

        public HistoryMark? Find(string id) => _kept.TryGetValue(id, out var kept) ? kept.History : null;

        public bool TryAdd(string id, Kept kept)
        {
            if (kept.Weight > maxWeight)
            {
                return false;
            }

            _kept.Add(id, kept);
            _weight += kept.Weight;
            return true;
        }

        public void Remove(string id) => _weight -= _kept.Remove(id, out var kept) ? kept.Weight : 0;

        public List<string> Trim(long idleBeforeUnixMs)
        {
            List<string> forgotten = [];
            while (_kept.Count > 0 && (_weight > maxWeight || _kept.GetAt(0).Value.AtUnixMs < idleBeforeUnixMs))
            {
                forgotten.Add(_kept.GetAt(0).Key);
                Remove(forgotten[^1]);
            }

            return forgotten;
        }
    }
}
