using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Imports;

/// <summary>Consecutive imported events, and the groups that had not handled them where they come from.</summary>
internal sealed record ImportedRun(long First, long Last, string[] PendingFor);

/// <summary>
/// Which events of a topic were imported. Groups pass over them, whenever the group is created, and whatever lies around them.
/// <code>
/// offset    1 2 | 3 4 5 6 | 7 8                  | 9
///           new | run     | run, pending for "a" | new
/// group a   1 2             7 8                    9
/// group b   1 2                                    9      after a seek back to 1: all
/// </code>
/// </summary>
internal sealed class ImportedRuns(Topic topic)
{
    /// <summary>Topic, last offset → first offset, pending groups.</summary>
    private static readonly Table Runs = new(247);

    /// <summary>Topic, group → the topic's last offset when the group was last moved back.</summary>
    private static readonly Table Rewinds = new(248);

    private long? _lastOffset;

    /// <summary>The first run that ends at this offset or later. It saves a scan for each event.</summary>
    private (long From, ImportedRun Run)? _found;

    private IStore Store => topic.Store.Rows;

    private long LastOffset => _lastOffset ??=
        Store.RowsWithPrefix(Runs, Prefix(), isDescending: true).Select(RunOf).FirstOrDefault()?.Last ?? 0;

    /// <summary>Null if the event was not imported.</summary>
    public ImportedRun? Find(long offset)
    {
        if (offset < 1 || offset > LastOffset)
        {
            return null;
        }

        if (_found is not { } found || offset < found.From || offset > found.Run.Last)
        {
            var next = Store.Rows(Runs, Prefix().Number(offset).Span.ToArray(), StoreKey.PrefixEnd(Prefix())).First();
            _found = found = (offset, RunOf(next));
        }

        return offset >= found.Run.First ? found.Run : null;
    }

    /// <summary>Whether all of the topic's events from an offset on were imported.</summary>
    public bool CoverAllFrom(long offset)
    {
        var next = Math.Max(offset, topic.Log.First);
        while (Find(next) is { } run)
        {
            next = run.Last + 1;
        }

        return next > topic.Log.Last;
    }

    /// <summary>The run in which a group passes over an offset; null if the group gets that event.</summary>
    public ImportedRun? PassedBy(string group, long offset) =>
        Find(offset) is { } run && !run.PendingFor.Contains(group) && offset > Store.Count(Rewinds, Prefix().Text(group)) ? run : null;

    /// <summary>Adds the topic's newest events.</summary>
    public void Add(ImportedRun run)
    {
        if (Find(run.First - 1) is { } previous && previous.PendingFor.SequenceEqual(run.PendingFor))
        {
            Store.Delete(Runs, Prefix().Number(previous.Last));
            run = run with { First = previous.First };
        }

        var row = new RecordWriter();
        row.Number(run.First);
        row.Texts(run.PendingFor);
        Store.Put(Runs, Prefix().Number(run.Last), row.Written.Span);
        _lastOffset = run.Last;
        _found = null;
    }

    /// <summary>A group that is moved back gets all events that the topic has now. Later imports stay history for it.</summary>
    public void NoteRewind(string group)
    {
        if (LastOffset > 0)
        {
            Store.SetCount(Rewinds, Prefix().Text(group), topic.Log.Last);
        }
    }

    public void NoteDeletion(string group)
    {
        if (LastOffset > 0)
        {
            Store.Delete(Rewinds, Prefix().Text(group));
        }
    }

    public void Clear()
    {
        Store.DeletePrefix(Runs, Prefix());
        Store.DeletePrefix(Rewinds, Prefix());
        _lastOffset = 0;
        _found = null;
    }

    private static ImportedRun RunOf(StoreRow row)
    {
        var value = new CompactReader(row.Value);
        return new(value.Number(), new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number(), value.Texts());
    }

    private StoreKey Prefix() => new StoreKey().Text(topic.Name);
}
