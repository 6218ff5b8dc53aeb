using ActorCluster.Core.Storage;
using static ActorCluster.Core.Sagas.Rows.SagaTables;

namespace ActorCluster.Core.Sagas.Rows;

/// <summary>
/// Counts the running sagas of each definition and queues the others, first come, first served. A key that is at its limit holds up no
/// other key: only the first saga of each key that is below its limit is ready. A place in a queue is a ticket and an ID.
/// </summary>
internal sealed class SagaLimits(IStore store, SagaTable sagas)
{
    private const int MaxFloors = 1024;

    private static readonly byte[] AfterAll = KeyOf(long.MaxValue, "");

    /// <summary>By definition, a place before which no saga is ready. Scans begin there, and so skip the deleted rows.</summary>
    private readonly Dictionary<string, byte[]> _floors = [];

    public static bool AppliesTo(SagaState saga) => saga.Flow?.Plan is { Limit: > 0 } or { KeyLimit: > 0 };

    /// <summary>The queued saga that may begin now; null for none.</summary>
    public SagaState? Next(string definition)
    {
        if (_floors.Count > MaxFloors)
        {
            _floors.Clear();
        }

        var prefix = new StoreKey().Text(definition).Span;
        var floor = _floors.GetValueOrDefault(definition, []);
        var place = floor == AfterAll ? null : First(Ready, prefix, floor);
        _floors[definition] = place ?? AfterAll;
        var first = place is null ? null : SagaAt(place);
        return first is not null && IsBelow(store.Count(Running, prefix), first.Flow!.Plan.Limit) ? first : null;
    }

    /// <summary>Call this once the table has the changed saga.</summary>
    public void Replace(SagaState? before, SagaState after)
    {
        var (left, joined, change) = (PlaceOf(before), PlaceOf(after), Weight(after) - Weight(before));
        if (left is null && joined is null && change == 0)
        {
            return;
        }

        var definition = new StoreKey().Text(after.Definition).Span;
        var key = new StoreKey().Raw(definition).Text(after.Flow!.Plan.Key).Span;
        var earlier = store.Get(FirstQueued, key);
        if (earlier is not null)
        {
            store.Delete(Ready, [.. definition, .. earlier]);
        }

        store.AddCount(Running, definition, change);
        var running = store.AddCount(Running, key, change);
        if (Requeue(key, earlier, left, joined) is { } first && IsBelow(running, SagaAt(first).Flow!.Plan.KeyLimit))
        {
            store.Put(Ready, [.. definition, .. first], []);
            if (_floors.TryGetValue(after.Definition, out var floor))
            {
                _floors[after.Definition] = Earlier(floor, first);
            }
        }
    }

    private static byte[]? PlaceOf(SagaState? saga) => saga is { Flow.Gate: SagaWait.Limit } ? KeyOf(saga.Flow.Ticket, saga.Id) : null;

    // A stuck saga keeps counting: its work is half done.
    private static int Weight(SagaState? saga) => saga is { IsFinal: false, Flow.Gate: SagaWait.None } ? 1 : 0;

    private static bool IsBelow(long count, int limit) => limit == 0 || count < limit;

    private static byte[] Earlier(byte[]? one, byte[] other) => one?.AsSpan().SequenceCompareTo(other) < 0 ? one : other;

    /// <summary>Changes a key's queue, and returns its first place.</summary>
    private byte[]? Requeue(ReadOnlySpan<byte> key, byte[]? first, byte[]? left, byte[]? joined)
    {
        if (left is not null)
        {
            store.Delete(Queued, [.. key, .. left]);
            first = First(Queued, key, first!);
        }

        if (joined is not null)
        {
            store.Put(Queued, [.. key, .. joined], []);
            first = Earlier(first, joined);
        }

        if (first is not null)
        {
            store.Put(FirstQueued, key, first);
        }
        else if (left is not null)
        {
            store.Delete(FirstQueued, key);
        }

        return first;
    }

    private byte[]? First(Table table, ReadOnlySpan<byte> prefix, byte[] from)
    {
        using var cursor = store.Scan(table, [.. prefix, .. from], StoreKey.PrefixEnd(prefix));
        return cursor.MoveNext() ? cursor.Key[prefix.Length..].ToArray() : null;
    }

    private SagaState SagaAt(byte[] place) => sagas.Find(IdOf(place.AsSpan(sizeof(long))))!;
}
