using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Decides the version of every instance whose start names none. Its first turn goes to a worker with the workflow's newest version
/// (<see cref="VersionPreference"/>), and the instance gets that version. So a start needs no connected worker, and an instance that has
/// not begun follows a deployment or a rollback.
/// </summary>
internal static class CurrentVersion
{
    /// <summary>From these <see cref="Instance.Defaults"/> on, a continue-as-new counts as such a start.</summary>
    public const int ContinuedFrom = 11;

    public static void Assign(WorkflowStore workflows, Instance instance, WorkItem firstTurn)
    {
        var newest = workflows.Work.FindWorker(firstTurn.Worker)!.NewestVersionOf(WorkKind.Turn, instance.Name);
        if (newest is null || newest == (instance.Version ?? ""))
        {
            return;
        }

        var started = workflows.Store.Payload(instance.Id, PayloadSlot.Start)! with { Version = newest };
        workflows.Store.SetPayload(instance.Id, PayloadSlot.Start, started);
        instance.Inbox.ReplaceFirst(workflows.Store, started);
        instance.Version = newest;
    }
}
