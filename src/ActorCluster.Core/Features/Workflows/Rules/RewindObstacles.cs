using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Why an instance cannot be rewound. Each result completes "workflow instance 'ID'", and is null if it can.</summary>
internal static class RewindObstacles
{
    public static string? Of(IStoreReader store, Instance instance) =>
        OfState(instance) ?? OfPlan(store, instance, RewindPlan.Of(store, instance));

    public static string? OfState(Instance instance) =>
        instance.Status != WorkflowStatus.Failed ? $"is {instance.Status.Text()}: only a failed instance can be rewound"
        : instance.Locks.Count > 0 ? "has failed in a critical section, whose locks are released: it cannot be rewound"
        : null;

    public static string? OfPlan(IStoreReader store, Instance instance, RewindPlan plan) =>
        OfOwnSteps(store, instance, plan) ?? OfDescendants(store, instance, plan);

    private static string? OfOwnSteps(IStoreReader store, Instance instance, RewindPlan plan)
    {
        if (plan.Obstacle is null && plan.NeedsNewCode && !HasWorkerSince(store, instance.EndedUnixMs))
        {
            return "has no failed step to repeat, and no worker has connected since it failed: deploy a fix first, or restart it";
        }

        return plan.Obstacle;
    }

    private static bool HasWorkerSince(IStoreReader store, long unixMs) =>
        store.Rows(WorkflowTables.Workers, [], []).Any(row => FieldCoding.Decode(row.Value, Worker.Read).ConnectedUnixMs > unixMs);

    /// <summary>The replay would start such a child from nothing, and so repeat the steps that it has finished.</summary>
    private static string? OfDescendants(IStoreReader store, Instance root, RewindPlan rootPlan)
    {
        Queue<(string Id, string ParentExecution)> open = [];
        HashSet<string> seen = [];
        AddChildren(root, rootPlan);
        while (open.TryDequeue(out var next))
        {
            var child = WorkflowRows.Instance(store, next.Id);
            string? obstacle = null;
            if (child?.Parent?.ExecutionId != next.ParentExecution)
            {
                obstacle = "was purged or replaced";
            }
            else if (child.Status is WorkflowStatus.Failed or WorkflowStatus.Terminated && seen.Add(child.Id))
            {
                var plan = RewindPlan.Of(store, child);
                obstacle = OfState(child) ?? OfOwnSteps(store, child, plan);
                AddChildren(child, plan);
            }

            if (obstacle is not null)
            {
                return $"would repeat the finished steps of its child '{next.Id}', which {obstacle}";
            }
        }

        return null;

        void AddChildren(Instance parent, RewindPlan plan) =>
            plan.Children.ForEach(action => open.Enqueue((action.Target!, parent.ExecutionId)));
    }
}
