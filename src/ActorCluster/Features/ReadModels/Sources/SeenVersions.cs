using ActorCluster.Core.Events;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Sources;

/// <summary>
/// The version of each key or saga that a read model took last, in a table beside its own. It says what a change must take back, and what
/// has changed when the source cannot tell that any more. A skipped change moves only the stamp, so that no comparison finds it again.
/// </summary>
internal sealed class SeenVersions(string model, ModelDatabase database)
{
    /// <summary>The stamp of what the source does not have. Its row stays if its deletion was skipped.</summary>
    private const long Gone = 0;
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
    public List<string> Keys() => database.Names($"SELECT key FROM {_table.Name} WHERE type <> ''");

    public Dictionary<string, long> Stamps() => database.Read(() => database.Rows($"SELECT key, stamp FROM {_table.Name}"))
        .Where(row => (long)row[1]! != Gone).ToDictionary(row => (string)row[0]!, row => (long)row[1]!);

    /// <summary>Gives each change its previous version, and leaves out deletions of what the read model never had.</summary>
    /// <returns>The changes to project, the skipped ones, and what <see cref="Write"/> must store with them.</returns>
    public (List<Change> Taken, List<Change> Passed, Dictionary<string, Last> After) Link(
        IReadOnlyList<Change> changes, SourceKind kind, Func<Change, bool> isSkipped)
    {
        List<object?[]> ids = [.. changes.Select(change => change.Event.Key).Distinct().Select(key => new object?[] { IdOf(key) })];
        var last = database.Read(() => database.Find(_table, ids)).ToDictionary(row => (string)row[1]!, LastOf);
        List<Change> taken = [], passed = [];
        foreach (var change in changes)
        {
            var (stamp, previous) = last.GetValueOrDefault(change.Event.Key);
            var linked = change with
            {
                Previous = previous,
                FollowsDeletion = kind == SourceKind.Sagas && stamp != Gone && SagaSource.IsOfAnother(change, previous),

                // Its skip must not hold for a later deletion of the same ID.
                Stamp = change is { IsDeletion: true, Stamp: 0 } ? ~stamp : change.Stamp,
            };
            var isNews = !change.IsDeletion || (previous is not null && stamp != Gone);

            // Earlier releases have stored skips of deletions under the source's own stamp.
            if (isNews && (isSkipped(linked) || isSkipped(change)))
            {
                passed.Add(linked);
            }
            else if (isNews)
            {
                taken.Add(linked);
                previous = change.IsDeletion ? null : change.Event;
            }

            last[change.Event.Key] = new(change.IsDeletion ? Gone : change.Stamp, previous);
        }

        return (taken, passed, last);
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

    public void Write(Dictionary<string, Last> versions)
    {
        var last = versions.ToLookup(each => each.Value is (Gone, null), each =>
        {
            var (offset, at, type, key, data) = each.Value.Taken ?? new Event(Offset.Zero, 0, "", each.Key, default);
            return new object?[] { IdOf(key), key, each.Value.Stamp, offset.Value, at, type, data.ToArray() };
        });
        database.Delete(_table, _table.Key, [.. last[true]]);
        database.Upsert(_table, [.. last[false]]);
    }

    private static string IdOf(string key) => key.Length <= LongestId ? key : Digest.Of(key).PadLeft(LongestId + 1);

    private static Last LastOf(object?[] row) => new(
        (long)row[2]!,
        row[5] is "" ? null : new Event(new Offset((long)row[3]!), (long)row[4]!, (string)row[5]!, (string)row[1]!, (byte[]?)row[6]));

    /// <param name="Stamp">Of the last change, taken or skipped.</param>
    /// <param name="Taken">The version that the read model holds; null for none.</param>
    internal readonly record struct Last(long Stamp, Event? Taken);
}
