using System.Buffers;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;

namespace ActorCluster.ReadModels;

/// <summary>
/// The changes of the keys with a prefix. Positions are revisions. If a compaction has removed changes that a table needs, the present
/// keys are compared with the versions that it has seen.
/// </summary>
internal sealed class KeySource(string prefix, ReadModelParts parts) : ChangeSource(parts)
{
    /// <summary>The mark of a table that has taken a part of a comparison: only another comparison can bring it further.</summary>
    private const long Comparing = -1;

    private readonly KeyRange _keys = KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));
    private (Queue<Change> Left, Checkpoint After)? _comparison;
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

    public override async Task<long> HeadAsync(Checkpoint at)
    {
        var view = await ViewAsync();
        if (NeedsComparison(at, view))
        {
            return Math.Max(view.Revision.Value, at.Position + 1);
        }

        var changes = view.From(new Revision(at.Position + 1));
        for (var i = changes.Length - 1; i >= 0; i--)
        {
            if (_keys.Contains(changes[i].Current.Key.Span))
            {
                return changes[i].Revision.Value;
            }
        }

        return at.Position;
    }

    public override async Task<ChangeBatch> NextAsync(ReadModelTable table, int maxChanges)
    {
        var (at, view) = (table.Record.At, await ViewAsync());
        if (!NeedsComparison(at, view) && !(table.IsMirror && at.Position == 0))
        {
            return Follow(view, at, maxChanges) with { CountsPrevious = true };
        }

        var (left, after) = _comparison ??= await CompareAsync(table);
        List<Change> changes = [];
        for (var bytes = 0; changes.Count < maxChanges && bytes < MaxBatchBytes && left.TryDequeue(out var next);)
        {
            changes.Add(next);
            bytes += next.Event.Data.Length;
        }

        _comparison = left.Count > 0 ? _comparison : null;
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

    public override void Dispose() => _endWatch?.Invoke();

    protected override async Task<bool?> ContainsAsync(Checkpoint at)
    {
        var view = await ViewAsync();
        var mark = CheckpointAt(view, new Revision(at.Position)).Mark;
        return view.Revision.Value < at.Position ? null : at.Mark <= 0 || mark == 0 || mark == at.Mark;
    }

    private static bool NeedsComparison(Checkpoint at, ChangeView view) => at.Mark == Comparing || at.Position + 1 < view.Oldest.Value;

    /// <summary>The mark covers all changes of the revision, in any order.</summary>
    private static Checkpoint CheckpointAt(ChangeView view, Revision revision)
    {
        var mark = 0L;
        var changes = revision > view.Compacted ? view.From(revision) : [];
        for (var i = 0; i < changes.Length && changes[i].Revision == revision; i++)
        {
            mark = unchecked(mark + Digest.Stamp(StampOf(changes[i].Current), changes[i].Current.Key.Span)) & long.MaxValue;
        }

        return new Checkpoint(revision.Value, mark);
    }

    private static long StampOf(KeyValue version) => Digest.Stamp(version.ModRevision.Value, version.Value.Span);

    private static Change ChangeOf(KeyValue version) => version.Version == 0
        ? Deletion(TextOf(version.Key.Span), version.ModRevision.Value) with { Stamp = StampOf(version) }
        : new(new Event(new Offset(version.ModRevision.Value), 0, "put", TextOf(version.Key.Span), version.Value), StampOf(version), null);

    private static Change Deletion(string key, long revision) =>
        new(new Event(new Offset(revision), 0, "delete", key, default), 0, null) { IsDeletion = true };

    private ChangeBatch Follow(ChangeView view, Checkpoint at, int maxChanges)
    {
        List<Change> changes = [];
        var (bytes, last) = (0L, default(Revision));
        foreach (var change in view.From(new Revision(at.Position + 1)))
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
                    return new ChangeBatch(changes, CheckpointAt(view, last), HasMore: true);
                }
            }

            changes.Add(ChangeOf(change.Current));
            (bytes, last) = (bytes + change.Bytes, change.Revision);
        }

        return new ChangeBatch(changes, view.Revision.Value > at.Position ? CheckpointAt(view, view.Revision) : at, HasMore: false);
    }

    private async Task<(Queue<Change> Left, Checkpoint After)> CompareAsync(ReadModelTable table)
    {
        var seen = table.Seen!.Stamps();
        var (found, answer) = await Parts.ReadAsync<RangeQueryResult>(new RangeQuery(new ReadRange(_keys)));
        var puts = found.Range.KeyValues.OrderBy(version => version.ModRevision).Select(ChangeOf)
            .Where(put => !seen.Remove(put.Event.Key, out var stamp) || stamp != put.Stamp).ToList();
        var all = seen.Keys.Select(key => Deletion(key, answer.Revision)).Concat(puts)
            .Select(change => change with { After = table.Record.At with { Mark = Comparing } });
        return (new Queue<Change>(all), CheckpointAt(await ViewAsync(), new Revision(answer.Revision)));
    }

    private async Task<ChangeView> ViewAsync() => (await Parts.ReadAsync<ChangesQueryResult>(new ChangesQuery())).Result.View;
}
