using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>What keeps retention and a forgetting from removing an instance. An operator's purge asks only whether it has ended.</summary>
internal static class InstanceRemoval
{
    /// <summary>Completes "The instance"; null if nothing of the instance itself is in the way.</summary>
    public static string? ObstacleOf(IStoreReader rows, Instance instance, bool countsFailure = true)
    {
        if (!instance.Status.IsEnded())
        {
            return $"is {instance.Status.Text()}";
        }

        if (InstanceProblems.Has(rows, instance, countsFailure))
        {
            return "has a problem";
        }

        var items = rows.RowsWithPrefix(WorkflowTables.Work, WorkflowTables.KeyOf(instance.Id));
        return items.Any(row => WorkItem.Decode(row.Key, row.Value).Kind == WorkKind.Activity) ? "has an open activity" : null;
    }

    /// <summary>The children of all its executions, and its descendants that have not ended. Some may come twice.</summary>
    public static IEnumerable<Instance> Below(IStoreReader rows, Instance parent)
    {
        if (parent is { HasDescendants: false, ListsAllChildren: true, IsRepeat: false })
        {
            return [];
        }

        // The index may still lack old instances. An older child belongs to an earlier instance with this ID, unless this repeats it.
        var started = parent.History.Page(rows).Events.Where(each => each.Kind == WorkflowEventKind.ChildStarted);
        var children = ChildrenAmong(rows, parent.Id, InstanceIndex.ChildrenOf(rows, parent.Id).Union(started.Select(each => each.Target!)))
            .Where(child => parent.IsRepeat || child.CreatedUnixMs >= parent.CreatedUnixMs);
        return children.Concat(Descendants.Under(rows, parent.Id).Select(id => WorkflowRows.Instance(rows, id)).OfType<Instance>());
    }

    /// <summary>The children that have outlived the purge of their parent.</summary>
    public static IEnumerable<Instance> OrphansOf(IStoreReader rows, string id) =>
        ChildrenAmong(rows, id, InstanceIndex.ChildrenOf(rows, id));

    private static IEnumerable<Instance> ChildrenAmong(IStoreReader rows, string parentId, IEnumerable<string> ids) =>
        ids.Select(id => WorkflowRows.Instance(rows, id)).OfType<Instance>().Where(child => child.Parent?.Id == parentId);
}
