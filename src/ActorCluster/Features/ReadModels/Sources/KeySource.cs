using System.Buffers;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Events;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.ReadModels.Sources;

/// <summary>
/// The changes of the keys with a prefix. Positions are revisions. If a compaction has removed changes that a table needs, the present
/// keys are compared with the versions that it has seen.
/// </summary>
internal sealed class KeySource(string prefix, ReadModelParts parts) : ChangeSource(parts)
{
    /// <summary>The mark of a table that has taken a part of a comparison: only another comparison can bring it further.</summary>
    private const long Comparing = -1;

    private readonly KeyRange _keys = KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));
    private KeyComparison? _comparison;
    private volatile bool _isDisposed;
    private Action? _endWatch;

    /// <summary>A key as text: a zero byte, or one that is not UTF-8, is written like <c>\xff</c>.</summary>
    public static string TextOf(ReadOnlySpan<byte> key)
    {
        if (Utf8.IsValid(key) && !key.Contains((byte)0))
        {
            return Encoding.UTF8.GetString(key);
        }

        var text = new StringBuilder();
        while (!key.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(key, out var rune, out var length) == OperationStatus.Done && rune.Value != 0;
            text.Append(isText ? rune.ToString() : $@"\x{key[0]:x2}");
            key = key[(isText ? length : 1)..];
        }

        return text.ToString();
    }

    public override Task<long> HeadAsync(Checkpoint at) => Parts.Replica.ReadKeysAsync(keys =>
    {
        if (NeedsComparison(at, keys))
        {
            return Math.Max(keys.Revision.Value, at.Position + 1);
        }

        var changes = keys.Recent.From(new Revision(at.Position + 1));
        for (var i = changes.Length - 1; i >= 0; i--)
        {
            if (_keys.Contains(changes[i].Current.Key.Span))
            {
                return changes[i].Revision.Value;
            }
        }

        // Older changes are searched only for the first one, because the table will read all of them anyway.
        var isBehind = keys.Changes(_keys, new(at.Position + 1)).Any(change => _keys.Contains(change.Current.Key.Span));
        return isBehind ? keys.Recent.Oldest.Value - 1 : at.Position;
    });

    public override async Task<ChangeBatch> NextAsync(ReadModelTable table, int maxChanges)
    {
        var at = table.Record.At;
        if (!(table.IsMirror && at.Position == 0)
            && await Parts.Replica.ReadKeysAsync(keys => NeedsComparison(at, keys) ? null : Follow(keys, at, maxChanges)) is { } followed)
        {
            return followed with { CountsPrevious = true };
        }

        var (stored, left, after) = _comparison ??= await CompareAsync(table);
        List<Change> changes = [];
        for (var bytes = 0; changes.Count < maxChanges && bytes < MaxBatchBytes && left.TryDequeue(out var next);)
        {
            var change = next.Deleted is { } key ? Deletion(key, after.Position) : ChangeOf(stored.Reader.Load(next.Put));
            changes.Add(change with { After = at with { Mark = Comparing } });
            bytes += change.Event.Data.Length;
        }

        if (left.Count == 0 || _isDisposed)
        {
            Interlocked.Exchange(ref _comparison, null)?.Dispose();
        }

        var gap = $"a compaction has removed changes after revision {at.Position}: of each key only the latest version was taken";
        return new ChangeBatch(changes, left.Count > 0 ? at with { Mark = Comparing } : after, HasMore: true)
        {
            Left = left.Count,
            Missed = table.IsMirror || at.Mark == Comparing ? null : new SkippedEvents(1, new Offset(after.Position), gap),
        };
    }

    public override void WakeAfter(Checkpoint at, Action wake)
    {
        _endWatch?.Invoke();
        _endWatch = Parts.WatchKeys(_keys, new Revision(at.Position + 1), wake);
    }

    public override void Dispose()
    {
        _isDisposed = true;
        _endWatch?.Invoke();
        Interlocked.Exchange(ref _comparison, null)?.Dispose();
    }

    protected override Task<bool?> ContainsAsync(Checkpoint at) => Parts.Replica.ReadKeysAsync<bool?>(keys =>
    {
        var mark = CheckpointAt(keys, new Revision(at.Position)).Mark;
        return keys.Revision.Value < at.Position ? null : at.Mark <= 0 || mark == 0 || mark == at.Mark;
    });

    private static bool NeedsComparison(Checkpoint at, FrozenKeys keys) => at.Mark == Comparing || at.Position + 1 < keys.Oldest.Value;

    /// <summary>The mark covers all changes of the revision, in any order.</summary>
    private static Checkpoint CheckpointAt(FrozenKeys keys, Revision revision)
    {
        var mark = 0L;
        var changes = revision > keys.Compacted ? keys.Changes(KeyRange.Prefix(default), revision) : [];
        foreach (var (current, _) in changes.TakeWhile(change => change.Revision == revision))
        {
            mark = unchecked(mark + Digest.Stamp(StampOf(current), current.Key.Span)) & long.MaxValue;
        }

        return new Checkpoint(revision.Value, mark);
    }

    private static long StampOf(KeyValue version) => Digest.Stamp(version.ModRevision.Value, version.Value.Span);

    private static Change ChangeOf(KeyValue version) => version.Version == 0
        ? Deletion(TextOf(version.Key.Span), version.ModRevision.Value) with { Stamp = StampOf(version) }
        : new(new Event(new Offset(version.ModRevision.Value), 0, "put", TextOf(version.Key.Span), version.Value), StampOf(version), null);

    private static Change Deletion(string key, long revision) =>
        new(new Event(new Offset(revision), 0, "delete", key, default), 0, null) { IsDeletion = true };

    private ChangeBatch Follow(FrozenKeys keys, Checkpoint at, int maxChanges)
    {
        List<Change> changes = [];
        var (bytes, last) = (0L, default(Revision));
        foreach (var change in keys.Changes(_keys, new Revision(at.Position + 1), withPrevious: true))
        {
            if (!_keys.Contains(change.Current.Key.Span))
            {
                continue;
            }

            if (changes.Count > 0 && change.Revision > last)
            {
                changes[^1] = changes[^1] with { After = new Checkpoint(last.Value) };
                if (changes.Count >= maxChanges || bytes >= MaxBatchBytes)
                {
                    return new ChangeBatch(changes, CheckpointAt(keys, last), HasMore: true);
                }
            }

            changes.Add(ChangeOf(change.Current));
            (bytes, last) = (bytes + change.Bytes, change.Revision);
        }

        return new ChangeBatch(changes, keys.Revision.Value > at.Position ? CheckpointAt(keys, keys.Revision) : at, HasMore: false);
    }

    private async Task<KeyComparison> CompareAsync(ReadModelTable table)
    {
        var seen = table.Seen!.Stamps();
        return (await Parts.ReadAsync<KeyComparison>(new FrozenKeysQuery(Compare))).Result;

        KeyComparison Compare(FrozenKeys keys)
        {
            var puts = keys.Reader.Scan(_keys, keys.Revision)
                .Where(put => !seen.Remove(TextOf(put.Key.Span), out var stamp) || stamp != StampOf(keys.Reader.Load(put)))
                .OrderBy(put => put.Pair.ModRevision).Select(put => new Difference(null, put)).ToList();
            return new(keys, new(seen.Keys.Select(key => new Difference(key, default)).Concat(puts)), CheckpointAt(keys, keys.Revision));
        }
    }

    private readonly record struct Difference(string? Deleted, KeyVersion Put);

    /// <summary>The differences that the table has yet to take. Their values stay in the store until then.</summary>
    private sealed record KeyComparison(FrozenKeys Keys, Queue<Difference> Left, Checkpoint After) : Core.QueryResult, IDisposable
    {
        public void Dispose() => Keys.Dispose();
    }
}
