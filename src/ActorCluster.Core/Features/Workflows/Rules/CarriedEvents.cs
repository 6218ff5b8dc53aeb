namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Puts the external events that pass to a new execution into the order of their arrival. The SDKs hand them back grouped by name. The
/// .NET SDK sends the older ones to the instance itself, and if the execution has to await a task first, they return behind newer ones.
/// </summary>
internal sealed class CarriedEvents
{
    /// <summary>For each name, the places in the history at which its events first arrived.</summary>
    private readonly Dictionary<string, Stack<int>> _arrivals = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>For each name and data, the first arrivals of the events that are on their way back to the instance.</summary>
    private readonly Dictionary<(string?, string?), Queue<int>> _returning = [];

    private readonly int _end;

    /// <param name="id">The instance.</param>
    /// <param name="history">The history, which ends with the last turn's events and actions.</param>
    public CarriedEvents(string id, List<WorkflowEvent> history)
    {
        _end = history.Count;
        var lastTurn = history.FindLastIndex(each => each.Kind == WorkflowEventKind.TurnStarted);
        var lastOtherAction = history.FindLastIndex(each => each.IsAction && !IsToSelf(each));
        Dictionary<(string?, string?), Stack<int>> byContent = [];
        foreach (var (place, item) in history.Index())
        {
            if (item.Kind == WorkflowEventKind.EventRaised)
            {
                var first = FirstArrivalOf(item, place);
                ValueOf(_arrivals, item.Name ?? "").Push(first);
                ValueOf(byContent, (item.Name, item.Data)).Push(first);
            }
            else if (IsToSelf(item) && place > lastOtherAction && place < lastTurn)
            {
                var content = (item.Name, item.Data);
                _returning.TryAdd(content, []);
                _returning[content].Enqueue(ValueOf(byContent, content).TryPop(out var first) ? first : place);
            }
        }

        bool IsToSelf(WorkflowEvent item) => item.Kind == WorkflowEventKind.EventSent && item.Target == id;
    }

    /// <param name="handedBack">The events that the last turn has sent to the instance, and then those that it has carried over.</param>
    /// <param name="unread">The events in the inbox.</param>
    public List<WorkflowEvent> InOrder(List<WorkflowEvent> handedBack, List<WorkflowEvent> unread)
    {
        // The code reads the events of one name in order, so it hands back the last ones. Their data may be encoded anew.
        List<(WorkflowEvent Event, int Place)> placed = [];
        foreach (var ofName in handedBack.GroupBy(each => each.Name ?? "", StringComparer.OrdinalIgnoreCase))
        {
            var places = ValueOf(_arrivals, ofName.Key).Take(ofName.Count()).Reverse();
            placed.AddRange(ofName.Zip(places.Concat(Enumerable.Repeat(_end, ofName.Count()))));
        }

        placed.AddRange(unread.Select(item => (item, FirstArrivalOf(item, _end))));
        return [.. placed.OrderBy(each => each.Place).Select(each => each.Event)];
    }

    private static Stack<int> ValueOf<TKey>(Dictionary<TKey, Stack<int>> all, TKey key)
        where TKey : notnull => all.TryGetValue(key, out var places) ? places : all[key] = [];

    private int FirstArrivalOf(WorkflowEvent item, int place) =>
        _returning.TryGetValue((item.Name, item.Data), out var places) && places.TryDequeue(out var first) ? first : place;
}
