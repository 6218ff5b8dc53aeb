using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// The waits that await the look of another wait for the same stream. A worker holds the conditions that it has found unmet, so one
/// instance's turn can test them all. That only spares turns: a wait that the worker does not report as unmet gets a turn of its own.
/// <code>
/// a, b, c and d watch a stream, which changes
/// a gets a turn, whose request lists b, c and d
/// the worker holds b and c, and finds c met      b watches again; c and d get turns
/// or: the turn is not recorded in time           b, c and d get turns
/// </code>
/// </summary>
internal sealed class SharedLooks(WorkflowStore workflows)
{
    /// <summary>An instance that is suspended, blocked or without a worker delays the others for this long.</summary>
    public const long TimeoutMs = 5000;

    private const string DueTag = "due";
    private const string NumberTag = "number";

    private readonly TimerQueue _open = new(workflows.Store, WorkflowTables.SharedLooks);

    public long DueUnixMs => _open.NextDueUnixMs ?? long.MaxValue;

    /// <summary>Stores the waits, and returns the tags of the request that they await.</summary>
    public Dictionary<string, string> Add(List<WorkItem> waits)
    {
        var dueUnixMs = workflows.NowUnixMs + TimeoutMs;
        var number = workflows.Totals.NextNumber();
        var row = new RecordWriter();
        row.List(waits, static (to, wait) => to.Bytes(wait.Key.Encode().Span));
        _open.Add(dueUnixMs, WorkflowTables.KeyOf(number), row.Written.Span);
        workflows.Context.Notify(new WorkflowsDue(dueUnixMs));
        return new() { [DueTag] = $"{dueUnixMs}", [NumberTag] = $"{number}" };
    }

    /// <summary>Removes the waits that await a request, and returns them in its order. One that has ended is null.</summary>
    public List<WorkItem?> Take(WorkflowEvent request)
    {
        if (request.NumberIn(DueTag) is not { } dueUnixMs)
        {
            return [];
        }

        var id = WorkflowTables.KeyOf(request.NumberIn(NumberTag)!.Value).Span.ToArray();
        return _open.Find(dueUnixMs, id) is { } row ? Take(new StoredTimer(dueUnixMs, id, row)) : [];
    }

    /// <summary>Removes and returns the open waits of requests that have timed out, up to the request that reaches the limit.</summary>
    public List<WorkItem> TakeOverdue(long nowUnixMs, int limit)
    {
        List<WorkItem?> waits = [];
        while (waits.Count < limit && _open.Due(nowUnixMs, 1) is [var overdue])
        {
            waits.AddRange(Take(overdue));
        }

        return [.. waits.OfType<WorkItem>()];
    }

    private List<WorkItem?> Take(StoredTimer look)
    {
        _open.Remove(look.DueUnixMs, look.Id);
        var keys = FieldCoding.Decode(look.Value, static (ref from) => from.List(static (ref each) => WorkKey.Decode(each.Bytes().Span)));
        return [.. keys.Select(key => workflows.Work.Find(key) is { Kind: WorkKind.Wait } wait ? wait : null)];
    }
}
