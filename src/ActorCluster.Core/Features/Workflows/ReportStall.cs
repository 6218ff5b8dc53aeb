using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// A worker has found that the code of a recorded turn will not go on as it should, although the instance has open waits. That becomes a
/// problem until the next turn. It does nothing if such a turn has come already, because its worker reports for itself.
/// </summary>
/// <param name="Id">The instance.</param>
/// <param name="ExecutionId">The turn's execution.</param>
/// <param name="TurnUnixMs">The time that the turn's code has seen.</param>
/// <param name="Cause">What the worker has found.</param>
internal sealed record ReportStall(string Id, string ExecutionId, long TurnUnixMs, string Cause) : WorkflowOperation
{
    private const int MaxCauseLength = 1000;

    public static string Shorten(string cause) => WaitText.Cut(cause, MaxCauseLength);

    public static void Write(RecordWriter writer, ReportStall report)
    {
        writer.Text(report.Id);
        writer.Text(report.ExecutionId);
        writer.Number(report.TurnUnixMs);
        writer.Text(report.Cause);
    }

    public static ReportStall Read(ref CompactReader reader) => new(reader.Text(), reader.Text(), reader.Number(), reader.Text());

    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Instances.Find(Id) is not { Status: WorkflowStatus.Running } instance || instance.ExecutionId != ExecutionId
            || workflows.Work.Find(WorkKey.TurnOf(Id)) is not null)
        {
            return 0;
        }

        var lastTurn = instance.History.Page(workflows.Store).Events.FindLast(each => each.Kind == WorkflowEventKind.TurnStarted);
        if (lastTurn is null || lastTurn.AtUnixMs > TurnUnixMs)
        {
            return 0;
        }

        workflows.Blocked.Flag(Inboxes.TurnOf(instance), Cause);
        return 1;
    }
}
