namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>Chooses among the workers that accept an item while a deployment runs several versions at once.</summary>
internal static class VersionPreference
{
    /// <summary>Whether the worker leaves a queue's items to a connected worker with a better version, even if that one is busy.</summary>
    public static bool LeavesToOther(WorkerSlots worker, QueueName queue, IEnumerable<WorkerSlots> serving) => queue.VersionRule switch
    {
        VersionRule.Current => serving.Any(other => VersionOrder.Compare(NewestOf(other, queue), NewestOf(worker, queue)) > 0),
        VersionRule.Preferred => IsOlder(worker, queue) && serving.Any(other => !IsOlder(other, queue)),
        _ => false,
    };

    private static bool IsOlder(WorkerSlots worker, QueueName queue) =>
        NewestOf(worker, queue) is { } newest && VersionOrder.Compare(newest, queue.Version) < 0;

    private static string? NewestOf(WorkerSlots worker, QueueName queue) => worker.NewestVersionOf(queue.Kind, queue.Name);
}
