using System.Collections.Immutable;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Shared;

/// <summary>
/// The entries of a map or, with empty values, the members of a set: an observed-remove set without tombstones (Bieniusa et al. 2012, "An
/// optimized conflict-free replicated set"). The state says which changes it has seen. If two states are merged, an entry that only one of
/// them has was removed at the other one if that has seen it, and is new to it if not. Of several values that were set at a time, the
/// latest counts.
/// <para>
/// For example, a and b both know x. If a removes x while b sets it again, x stays: a has not seen b's new change.
/// </para>
/// </summary>
internal sealed class EntriesState : SharedState
{
    /// <summary>No entries.</summary>
    public static readonly EntriesState Empty = new(
        ImmutableSortedDictionary.Create<string, ImmutableArray<Entry>>(StringComparer.Ordinal),
        ImmutableSortedDictionary<ReplicaId, ChangeId>.Empty);

    internal const byte Kind = 3;

    /// <summary>Usually one for each key; more if several replicas have set it and none has seen the other's change. In order.</summary>
    private readonly ImmutableSortedDictionary<string, ImmutableArray<Entry>> _entries;

    /// <summary>The last change of each replica that is in this state.</summary>
    private readonly ImmutableSortedDictionary<ReplicaId, ChangeId> _seen;

    private EntriesState(
        ImmutableSortedDictionary<string, ImmutableArray<Entry>> entries, ImmutableSortedDictionary<ReplicaId, ChangeId> seen) =>
        (_entries, _seen) = (entries, seen);

    /// <summary>The keys in ordinal order, each with its latest value.</summary>
    public IEnumerable<KeyValuePair<string, string>> Values =>
        _entries.Select(entry => KeyValuePair.Create(entry.Key, Latest(entry.Value).Value));

    /// <summary>Sets an entry.</summary>
    /// <param name="by">Who sets it.</param>
    /// <param name="key">Any text.</param>
    /// <param name="value">Any text.</param>
    /// <param name="atUnixMs">Now. It is later than all values that are known here even if a clock is wrong.</param>
    public EntriesState Set(Writer by, string key, string value, long atUnixMs)
    {
        // Each start counts as another replica. Otherwise its first change would claim to have seen those that a crash has lost here.
        var replica = new ReplicaId(by.Replica.Value + ((ulong)(by.Start - 1) * 0x9E3779B97F4A7C15));
        var change = _seen.GetValueOrDefault(replica).Next(by.Start);
        var at = _entries.TryGetValue(key, out var before) ? Math.Max(atUnixMs, Latest(before).AtUnixMs + 1) : atUnixMs;
        return new EntriesState(_entries.SetItem(key, [new Entry(replica, change, at, value)]), _seen.SetItem(replica, change));
    }

    /// <summary>Removes an entry; what other nodes set meanwhile stays.</summary>
    public EntriesState Remove(string key) => new(_entries.Remove(key), _seen);

    internal override long HeapBytes => base.HeapBytes + (200L * _entries.Count);

    /// <inheritdoc />
    public override SharedState Merge(SharedState other)
    {
        var theirs = Same<EntriesState>(other);
        var entries = _entries.ToBuilder();
        foreach (var (key, mine) in _entries)
        {
            var merged = Merge(mine, theirs, theirs._entries.GetValueOrDefault(key, []));
            if (merged.IsEmpty)
            {
                entries.Remove(key);
            }
            else if (merged != mine)
            {
                entries[key] = merged;
            }
        }

        foreach (var (key, added) in theirs._entries.Where(entry => !_entries.ContainsKey(entry.Key)))
        {
            if (Merge([], theirs, added) is { IsEmpty: false } merged)
            {
                entries[key] = merged;
            }
        }

        var seen = _seen.ToBuilder();
        foreach (var (replica, change) in theirs._seen.Where(last => last.Value.CompareTo(_seen.GetValueOrDefault(last.Key)) > 0))
        {
            seen[replica] = change;
        }

        return new EntriesState(entries.ToImmutable(), seen.ToImmutable());
    }

    internal static EntriesState Read(ref CompactReader reader)
    {
        var seen = reader.List(static (ref from) =>
            KeyValuePair.Create(new ReplicaId((ulong)from.Number()), new ChangeId(from.Number(), from.Number())));
        var entries = Empty._entries.ToBuilder();
        for (var left = reader.Count(); left > 0; left--)
        {
            var key = reader.Text();
            var values = new Entry[reader.Count()];
            for (var i = 0; i < values.Length; i++)
            {
                var by = (int)reader.Number();
                var replica = (uint)by < seen.Length ? seen[by].Key : throw new FormatException("an entry is of an unknown replica");
                values[i] = new Entry(replica, new ChangeId(reader.Number(), reader.Number()), reader.Number(), reader.Text());
            }

            entries[key] = values.Length > 0 ? [.. values] : throw new FormatException("an entry has no value");
        }

        return new EntriesState(entries.ToImmutable(), seen.ToImmutableSortedDictionary());
    }

    private protected override void Write(ref CompactWriter writer)
    {
        writer.Octet(Kind);
        writer.Number(_seen.Count);
        var numbers = new Dictionary<ReplicaId, int>();
        foreach (var (replica, change) in _seen)
        {
            numbers[replica] = numbers.Count;
            writer.Number((long)replica.Value);
            writer.Number(change.Start);
            writer.Number(change.Number);
        }

        writer.Number(_entries.Count);
        foreach (var (key, values) in _entries)
        {
            writer.Text(key);
            writer.Number(values.Length);
            foreach (var entry in values)
            {
                writer.Number(numbers[entry.By]);
                writer.Number(entry.Change.Start);
                writer.Number(entry.Change.Number);
                writer.Number(entry.AtUnixMs);
                writer.Text(entry.Value);
            }
        }
    }

    private ImmutableArray<Entry> Merge(ImmutableArray<Entry> mine, EntriesState other, ImmutableArray<Entry> theirs) =>
        mine.AsSpan().SequenceEqual(theirs.AsSpan())
            ? mine
            : [.. mine.Where(entry => theirs.Contains(entry) || !other.HasSeen(entry)).Union(theirs.Where(each => !HasSeen(each))).Order()];

    private bool HasSeen(Entry entry) => _seen.TryGetValue(entry.By, out var last) && entry.Change.CompareTo(last) <= 0;

    private static Entry Latest(ImmutableArray<Entry> values) =>
        values.Length == 1 ? values[0] : values.MaxBy(entry => (entry.AtUnixMs, entry.By));

    /// <param name="By">Who has set it.</param>
    /// <param name="Change">With which change.</param>
    /// <param name="AtUnixMs">When.</param>
    /// <param name="Value">What it was set to.</param>
    private readonly record struct Entry(ReplicaId By, ChangeId Change, long AtUnixMs, string Value) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => By != other.By ? By.CompareTo(other.By) : Change.CompareTo(other.Change);
    }
}
