using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// Remembers on disk which watchers want to hear of the next change of a stream. The watchers between two changes form a round. A change
/// only closes its stream's round, so it costs the same for any number of watchers. Later entries then take them out.
/// <code>
/// a and b watch (round 1), append (closes 1), c watches (round 3), TakeWoken: a and b
/// </code>
/// </summary>
internal sealed class StreamWatches(IStore store)
{
    /// <summary>Topic, hash of a key → its open round, and how many watchers that has. The empty key → <see cref="Totals"/>.</summary>
    private static readonly Table OpenRounds = new(217);

    /// <summary>Round, watcher → nothing.</summary>
    private static readonly Table Watchers = new(218);

    /// <summary>The closed rounds that may still have watchers, in the order of their changes.</summary>
    private readonly TimerQueue _closed = new(store, new(219));

    private Totals? _totals;
    private bool _hasClosedRound;

    public bool HasWoken => Current.ClosedRounds > 0;

    private Totals Current
    {
        get => _totals ??= store.Get(OpenRounds, []) is { } row
            ? FieldCoding.Decode(row, static (ref from) => new Totals(from.Number(), from.Number(), from.Number()))
            : default;
        set
        {
            _totals = value;
            store.PutNumbers(OpenRounds, [], value.LastNumber, value.OpenRounds, value.ClosedRounds);
        }
    }

    /// <summary>Two keys with one hash wake each other's watchers.</summary>
    /// <returns>The round, which <see cref="Remove"/> needs.</returns>
    public long Add(string topic, string key, ReadOnlySpan<byte> watcher)
    {
        var stream = KeyOf(topic, key);
        var round = FindOpen(stream);
        if (round is null)
        {
            Current = Current with { LastNumber = Current.LastNumber + 1, OpenRounds = Current.OpenRounds + 1 };
            round = new(Current.LastNumber, Watchers: 0);
        }

        store.PutNumbers(OpenRounds, stream, round.Number, round.Watchers + 1);
        store.Put(Watchers, new StoreKey().Number(round.Number).Raw(watcher), []);
        return round.Number;
    }

    /// <summary>Does nothing if the watcher has been woken.</summary>
    public void Remove(string topic, string key, long round, ReadOnlySpan<byte> watcher)
    {
        store.Delete(Watchers, new StoreKey().Number(round).Raw(watcher));
        var stream = KeyOf(topic, key);
        if (FindOpen(stream) is not { } open || open.Number != round)
        {
            return;
        }

        if (open.Watchers > 1)
        {
            store.PutNumbers(OpenRounds, stream, round, open.Watchers - 1);
            return;
        }

        store.Delete(OpenRounds, stream);
        Current = Current with { OpenRounds = Current.OpenRounds - 1 };
    }

    /// <summary>The stream has got an event, or has lost some.</summary>
    public void NoteChange(string topic, string key)
    {
        if (Current.OpenRounds > 0)
        {
            Close(KeyOf(topic, key));
        }
    }

    public bool HasWatchersIn(string topic) => Current.OpenRounds > 0 && store.RowsWithPrefix(OpenRounds, new StoreKey().Text(topic)).Any();

    /// <summary>All streams of the topic have changed.</summary>
    public void NoteChange(string topic)
    {
        if (Current.OpenRounds > 0)
        {
            store.RowsWithPrefix(OpenRounds, new StoreKey().Text(topic)).ToList().ForEach(row => Close(row.Key));
        }
    }

    /// <summary>Whether a round was closed since the last call. The node's leader must then be told.</summary>
    public bool TakeNotice()
    {
        var hasClosedRound = _hasClosedRound;
        _hasClosedRound = false;
        return hasClosedRound;
    }

    /// <summary>Removes and returns watchers whose streams have changed, those of the earliest change first.</summary>
    public List<byte[]> TakeWoken(int limit)
    {
        List<byte[]> woken = [];
        foreach (var round in HasWoken ? _closed.Due(long.MaxValue - 1, limit) : [])
        {
            foreach (var row in store.RowsWithPrefix(Watchers, round.Id))
            {
                if (woken.Count == limit)
                {
                    return woken;
                }

                store.Delete(Watchers, row.Key);
                woken.Add(row.Key[round.Id.Length..]);
            }

            _closed.Remove(round.DueUnixMs, round.Id);
            Current = Current with { ClosedRounds = Current.ClosedRounds - 1 };
        }

        return woken;
    }

    private static StoreKey KeyOf(string topic, string key) => new StoreKey().Text(topic).Number((long)GroupMembers.HashOf(key));

    private Round? FindOpen(ReadOnlySpan<byte> stream) => store.Get(OpenRounds, stream) is { } row
        ? FieldCoding.Decode(row, static (ref from) => new Round(from.Number(), from.Number()))
        : null;

    private void Close(ReadOnlySpan<byte> stream)
    {
        if (FindOpen(stream) is { } round)
        {
            Current = new(Current.LastNumber + 1, Current.OpenRounds - 1, Current.ClosedRounds + 1);
            store.Delete(OpenRounds, stream);
            _closed.Add(Current.LastNumber, new StoreKey().Number(round.Number));
            _hasClosedRound = true;
        }
    }

    private sealed record Round(long Number, long Watchers);

    /// <summary>Rounds and changes are numbered in one sequence. The counts spare appends a read while nothing is watched.</summary>
    private readonly record struct Totals(long LastNumber, long OpenRounds, long ClosedRounds);
}
