using ActorCluster.Core.Events;

namespace ActorCluster.ReadModels;

/// <summary>
/// The version of each key or saga that a read model took last, in a table beside its own. It says what a change must take back, and what
/// has changed when the source cannot tell that any more.
/// </summary>
internal sealed class SeenVersions(string model, ModelDatabase database)
{
    private const int LongestId = 200;
    private const int MeasuredAtOnce = 32;
    private const int MaxPreviousBytes = 16 << 20;

    private readonly TableShape _table = new(
        $"_seen_{Digest.Short(model)}",
        [
            ("id", "TEXT"), ("key", "TEXT"), ("stamp", "INTEGER"),
            ("place", "INTEGER"), ("at", "INTEGER"), ("type", "TEXT"), ("data", "BLOB"),
        ],
        [0]);

    public void Create() => database.Create(_table, []);

    /// <summary>To be called within a transaction.</summary>
    public List<string> Keys() => database.Rows($"SELECT key FROM {_table.Name}").ConvertAll(row => (string)row[0]!);

    public Dictionary<string, long> Stamps() => database.Read(() => database.Rows($"SELECT key, stamp FROM {_table.Name}"))
        .ToDictionary(row => (string)row[0]!, row => (long)row[1]!);

    /// <summary>Gives each change its previous version, and leaves out deletions of what the read model never had.</summary>
    public List<Change> WithPrevious(IReadOnlyList<Change> changes)
    {
        List<object?[]> ids = [.. changes.Select(change => change.Event.Key).Distinct().Select(key => new object?[] { IdOf(key) })];
        var last = database.Read(() => database.Find(_table, ids)).ToDictionary(row => (string)row[1]!, Event? (row) =>
            new Event(new Offset((long)row[3]!), (long)row[4]!, (string)row[5]!, (string)row[1]!, (byte[]?)row[6]));
        List<Change> linked = [];
        foreach (var change in changes)
        {
            linked.Add(change with { Previous = last.GetValueOrDefault(change.Event.Key) });
            last[change.Event.Key] = change.IsDeletion ? null : change.Event;
        }

        return linked.FindAll(change => !change.IsDeletion || change.Previous is not null);
    }

    /// <summary>How many of these changes fit into memory: a deletion is small, but brings its previous version.</summary>
    public int CountFitting(IReadOnlyList<Change> changes)
    {
        var bytes = 0L;
        foreach (var some in changes.Index().Where(each => each.Item.IsDeletion).Chunk(MeasuredAtOnce).SkipLast(1))
        {
            List<object?[]> ids = [.. some.Select(each => new object?[] { IdOf(each.Item.Event.Key) })];
            bytes += database.Read(() => database.Find(_table, ids)).Sum(row => (long)(((byte[]?)row[6])?.Length ?? 0));
            if (bytes > MaxPreviousBytes)
            {
                return some[^1].Index + 1;
            }
        }

        return changes.Count;
    }

    public void Write(IReadOnlyList<Change> changes)
    {
        var last = changes.Reverse().DistinctBy(change => change.Event.Key).ToLookup(change => change.IsDeletion, change =>
        {
            var (offset, at, type, key, data) = change.Event;
            return new object?[] { IdOf(key), key, change.Stamp, offset.Value, at, type, data.ToArray() };
        });
        database.Delete(_table, _table.Key, [.. last[true]]);
        database.Upsert(_table, [.. last[false]]);
    }

    private static string IdOf(string key) => key.Length <= LongestId ? key : Digest.Of(key).PadLeft(LongestId + 1);
}
