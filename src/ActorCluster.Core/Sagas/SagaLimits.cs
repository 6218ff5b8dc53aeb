namespace ActorCluster.Core.Sagas;

/// <summary>
/// Counts the running sagas of one definition and queues the others, first come, first served. A key that is at its limit holds up no other
/// key. All of it follows from the sagas' states, so snapshots do not hold it.
/// </summary>
internal sealed class SagaLimits
{
    private static readonly Comparer<SagaState> s_byTicket = Comparer<SagaState>.Create((one, other) =>
        one.Flow!.Ticket.CompareTo(other.Flow!.Ticket) is not 0 and var order ? order : string.CompareOrdinal(one.Id, other.Id));

    private readonly Dictionary<string, KeyQueue> _keys = [];

    /// <summary>The first saga of each key that is below its limit.</summary>
    private readonly SortedSet<SagaState> _ready = new(s_byTicket);
    private int _running;

    public bool IsEmpty => _keys.Count == 0;

    /// <summary>The queued saga that may begin now; null for none.</summary>
    public SagaState? Next => _ready.Min is { } first && IsBelow(_running, first.Flow!.Plan.Limit) ? first : null;

    public static bool AppliesTo(SagaState saga) => saga.Flow?.Plan is { Limit: > 0 } or { KeyLimit: > 0 };

    public void Replace(SagaState? before, SagaState after)
    {
        var name = after.Flow!.Plan.Key;
        if (!_keys.TryGetValue(name, out var key))
        {
            _keys[name] = key = new KeyQueue();
        }

        if (key.Queued.Min is { } earlier)
        {
            _ready.Remove(earlier);
        }

        if (before is { Flow.Gate: SagaWait.Limit })
        {
            key.Queued.Remove(before);
        }

        if (after.Flow.Gate == SagaWait.Limit)
        {
            key.Queued.Add(after);
        }

        var change = Places(after) - Places(before);
        key.Running += change;
        _running += change;
        if (key.Queued.Min is { } first && IsBelow(key.Running, first.Flow!.Plan.KeyLimit))
        {
            _ready.Add(first);
        }

        if (key is { Running: 0, Queued.Count: 0 })
        {
            _keys.Remove(name);
        }
    }

    // A stuck saga keeps its place: its work is half done.
    private static int Places(SagaState? saga) => saga is { IsFinal: false, Flow.Gate: SagaWait.None } ? 1 : 0;

    private static bool IsBelow(int count, int limit) => limit == 0 || count < limit;

    private sealed class KeyQueue
    {
        public int Running { get; set; }

        public SortedSet<SagaState> Queued { get; } = new(s_byTicket);
    }
}
