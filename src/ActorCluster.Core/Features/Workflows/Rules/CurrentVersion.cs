using ActorCluster.Core.Legacy.Workflows;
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
    /// <summary>
    /// Whether a continue-as-new counts as such a start. The last worker's defaults decide, and not those of the execution that ends, so
    /// an instance gets the new version with its first continue-as-new after a deployment. Call it when the history is cleared.
    /// </summary>
    public static bool FollowsContinue(WorkflowStore workflows, Instance instance, Worker worker) =>
        !workflows.Context.Earlier.ContinuesInOwnVersion && instance.FollowsWorkersVersions
        && !new EarlierInstanceRules(instance.DefaultsOn(worker, workflows.Instances.Find)).KeepsVersion;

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
