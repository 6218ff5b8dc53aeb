using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// The histories that the worker of one stream keeps, so that a turn needs only the events that were added since. The node decides what
/// the worker keeps and forgets, and the stream is ordered, so the worker never lacks a history. This is not replicated.
/// </summary>
/// <param name="maxWeight">About how many bytes of the worker's heap the histories may take.</param>
internal sealed class KeptHistories(long maxWeight = 8 << 20)
{
    /// <summary>Lighter histories are sent whole, so that short workflows leave nothing behind on the worker.</summary>
    private const int MinWeight = 4 << 10;
    private const int EventWeight = 256;

    /// <summary>Without this, the histories of ended instances would fill the budget, in each space that a worker serves.</summary>
    private const long MaxIdleMs = 60_000;

    /// <summary>By instance ID, the least recently sent first.</summary>
    private readonly OrderedDictionary<string, (HistoryMark History, long AtUnixMs)> _kept = [];
    private long _weight;
    private long _lastTurnUnixMs;

    /// <summary>The part of this history that the worker has; null if it has none.</summary>
    public HistoryMark? PrefixOf(string id, HistoryMark history) =>
        _kept.TryGetValue(id, out var kept) && kept.History.IsPrefixOf(history) ? kept.History : null;

    /// <summary>Notes a turn that is being sent. Returns whether the worker keeps its history; if not, it forgets the instance.</summary>
    public bool Note(LeasedItem turn)
    {
        Forget(turn.Id);
        _lastTurnUnixMs = turn.New[0].AtUnixMs;
        if (turn is not { Past: not null, History: { } history } || WeightOf(history) < MinWeight || WeightOf(history) > maxWeight)
        {
            return false;
        }

        _kept.Add(turn.Id, (history, _lastTurnUnixMs));
        _weight += WeightOf(history);
        return true;
    }

    /// <summary>Returns the instances that the worker must forget. Call it only after all turns that were read have been noted.</summary>
    public List<string> Trim()
    {
        List<string> forgotten = [];
        while (_kept.Count > 0 && (_weight > maxWeight || _lastTurnUnixMs - _kept.GetAt(0).Value.AtUnixMs > MaxIdleMs))
        {
            forgotten.Add(_kept.GetAt(0).Key);
            Forget(forgotten[^1]);
        }

        return forgotten;
    }

    private static long WeightOf(HistoryMark history) => (history.Bytes * sizeof(char)) + (history.Events * EventWeight);

    private void Forget(string id) => _weight -= _kept.Remove(id, out var kept) ? WeightOf(kept.History) : 0;
}
