using ActorCluster.Core.Storage;
using static ActorCluster.Core.Sagas.Rows.SagaTables;

namespace ActorCluster.Core.Sagas.Rows;

/// <summary>The sagas and their indexes, behind a write-back cache. A saga that ends soon after its start is written only once.</summary>
internal sealed class SagaTable(IStore store)
{
    private const long MaxCachedBytes = 16 << 20;

    private readonly Dictionary<string, Cached> _cached = [];
    private readonly HashSet<Cached> _changed = [];
    private readonly int[] _counts = [.. Enum.GetValues<SagaStatus>().Select(status => (int)store.Count(Statuses, [(byte)status]))];
    private readonly TimerQueue _timers = new(store, Timers);
    private long _cachedBytes;
    private bool _areCountsChanged;

    public long CacheBytes => _cachedBytes;

    public int CountOf(SagaStatus status) => _counts[(int)status];

    public SagaState? Find(string id) => Load(id).Saga;

    /// <summary>Replaces a saga, or deletes it if <paramref name="saga"/> is null.</summary>
    public void Set(string id, SagaState? saga)
    {
        var cached = Load(id);
        Count(cached.Saga, -1);
        Count(saga, 1);
        _cachedBytes += BytesOf(saga) - BytesOf(cached.Saga);
        cached.Saga = saga;
        if (saga is { IsFinal: false })
        {
            _changed.Add(cached);
            return;
        }

        Write(cached);
        _changed.Remove(cached);
        _cached.Remove(id);
        _cachedBytes -= BytesOf(saga);
    }

    /// <summary>Writes the changed sagas, and returns the store, which then has them all.</summary>
    public IStore Flush()
    {
        foreach (var cached in _changed)
        {
            Write(cached);
        }

        for (var status = 0; _areCountsChanged && status < _counts.Length; status++)
        {
            store.SetCount(Statuses, [(byte)status], _counts[status]);
        }

        _changed.Clear();
        _areCountsChanged = false;
        return store;
    }

    public void DropCache()
    {
        Flush();
        _cached.Clear();
        _cachedBytes = 0;
    }

    public DueSagas Ask(DueSagasQuery query)
    {
        Flush();
        List<string> ids = [];
        foreach (var (due, id, _) in _timers.From(query.From.DueUnixMs, KeyOf(query.From.Id)))
        {
            if (due > query.UntilUnixMs || ids.Count == query.Limit)
            {
                return new(ids, new(due, IdOf(id)));
            }

            ids.Add(IdOf(id));
        }

        return new(ids, SagaTimer.None);
    }

    private static long BytesOf(SagaState? saga) => saga is null
        ? 512
        : 2048 + saga.DefinitionJson.Length + (2L * saga.Input.Length) + (256L * saga.History.Count)
            + saga.Outputs.Sum(output => 2L * output.Length) + (saga.Flow?.Inbox.Sum(message => 2L * message.Data.Length) ?? 0);

    private Cached Load(string id)
    {
        if (_cachedBytes > MaxCachedBytes && _cached.Count > 1)
        {
            DropCache();
        }

        if (!_cached.TryGetValue(id, out var cached))
        {
            var saga = store.FindSaga(id);
            _cached[id] = cached = new Cached(id) { Saga = saga, Stored = Indexed.Of(saga) };
            _cachedBytes += BytesOf(saga);
        }

        return cached;
    }

    private void Count(SagaState? saga, int change)
    {
        if (saga is not null)
        {
            _counts[(int)saga.Status] += change;
            _areCountsChanged = true;
        }
    }

    private void Write(Cached cached)
    {
        var (id, before, after) = (KeyOf(cached.Id), cached.Stored, Indexed.Of(cached.Saga));
        var age = KeyOf((after ?? before)?.StartedUnixMs ?? 0, cached.Id);
        if (cached.Saga is { } saga)
        {
            var summary = SagaSummary.Of(saga).Encode();
            store.Put(Content, id, SagaCursor.Pack(saga).Span);
            store.Put(ByAge, age, summary);
            if (!saga.IsFinal)
            {
                store.Put(Open, age, summary);
            }
        }
        else
        {
            store.Delete(Content, id);
            store.Delete(ByAge, age);
        }

        if (before is { IsOpen: true } && after is not { IsOpen: true })
        {
            store.Delete(Open, age);
        }

        if (before is { DueUnixMs: < long.MaxValue and var earlier } && earlier != after?.DueUnixMs)
        {
            _timers.Remove(earlier, id);
        }

        if (after is { DueUnixMs: < long.MaxValue and var due } && due != before?.DueUnixMs)
        {
            _timers.Add(due, id);
        }

        cached.Stored = after;
    }

    /// <summary>Where the store's indexes have a saga.</summary>
    private readonly record struct Indexed(long StartedUnixMs, bool IsOpen, long DueUnixMs)
    {
        public static Indexed? Of(SagaState? saga) => saga is null ? null : new(saga.StartedUnixMs, !saga.IsFinal, SagaTimer.DueOf(saga));
    }

    private sealed class Cached(string id)
    {
        public string Id => id;

        public SagaState? Saga { get; set; }

        public Indexed? Stored { get; set; }
    }
}
