using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Describes instances, and counts the size of the descriptions.</summary>
internal sealed class InfoReader(IStoreReader rows, bool withPayloads)
{
    /// <summary>With one more instance, a page still fits the 4 MB that gRPC clients accept.</summary>
    public const int PageBytes = 512 << 10;

    /// <summary>Finding waits takes several rows for each instance. This bounds the time for a page.</summary>
    private const int PageWaitCost = 20_000;

    private readonly bool _hasParked = new Totals(rows).Parked > 0;
    private long _bytes;

    public bool IsPageFull => _bytes >= PageBytes || Waits?.Cost >= PageWaitCost;

    /// <summary>Null if descriptions have no waits.</summary>
    public WaitDepth? Depth { get; init; }

    private WaitReader? Waits => field ??= Depth is null ? null : new(rows, Depth);

    public WorkflowInfo? Find(string id)
    {
        if (WorkflowRows.Instance(rows, id) is not { } instance)
        {
            return null;
        }

        var info = Describe(instance, WaitsOf(instance));
        var showsCleanup = Depth is not null && instance.Cancel != CancelStage.None;
        return showsCleanup ? info with { AfterCancel = new CleanupSteps(rows, instance).Describe() } : info;
    }

    public List<Wait> WaitsOf(Instance instance) =>
        instance.Status is WorkflowStatus.Completed or WorkflowStatus.Terminated && !_hasParked ? [] : Waits?.Read(instance) ?? [];

    public WorkflowInfo Describe(Instance instance, List<Wait> waits)
    {
        var (id, status) = (instance.Id, instance.Status);
        var start = rows.Payload(id, PayloadSlot.Start)!;
        var end = status == WorkflowStatus.Failed || (withPayloads && status.IsEnded()) ? rows.Payload(id, PayloadSlot.End) : null;
        var info = new WorkflowInfo(
            id, instance.Name, instance.Version, instance.ExecutionId, status, instance.CreatedUnixMs, instance.UpdatedUnixMs)
        {
            StartAtUnixMs = instance.StartAtUnixMs,
            EndedUnixMs = instance.EndedUnixMs,
            ParentId = instance.Parent?.Id,
            Parked = _hasParked ? rows.RowsWithPrefix(WorkflowTables.Parked, WorkflowTables.KeyOf(id)).Count() : 0,
            Hub = instance.Hub,
            IsCanceling = instance.Cancel != CancelStage.None && !status.IsEnded(),
            Waits = Depth is null ? [] : [.. waits.Take(Depth.Shown)],
            WaitCount = Depth is null || status.IsEnded() ? waits.Count : Math.Max(waits.Count, instance.OpenTasks),
            HistoryEvents = instance.History.Events,
            HistoryBytes = instance.History.Bytes,
            Tags = start.Tags,
            Failure = end?.Failure,
            DroppedSignals = withPayloads ? Rules.DroppedSignals.Describe(end) : null,
            Input = withPayloads ? start.Data : null,
            Output = withPayloads ? end?.Data : null,
            CustomStatus = withPayloads && instance.CustomStatusHash != 0 ? rows.Payload(id, PayloadSlot.CustomStatus)!.Data : null,
        };
        _bytes += SizeOf(id, info.Name, info.Input, info.Output, info.CustomStatus, info.Failure?.Message, info.Failure?.StackTrace)
            + (info.Failure?.Details.Length ?? 0) + (info.Tags?.Sum(tag => SizeOf(tag.Key, tag.Value)) ?? 0);
        _bytes += info.Waits.Sum(wait => SizeOf(wait.Text));
        return info;
    }

    public static long SizeOf(params ReadOnlySpan<string?> texts)
    {
        var bytes = 0L;
        foreach (var text in texts)
        {
            bytes += System.Text.Encoding.UTF8.GetByteCount(text ?? "");
        }

        return bytes;
    }
}
