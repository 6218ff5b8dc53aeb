using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Finds the descendants that have not ended, also those that no parent awaits any more. Each is listed under its parent, through all of
/// that parent's executions. When a child ends, the instances under it move up, so a purge cannot cut them off.
/// </summary>
internal class Descendants(WorkflowStore workflows)
{
    public static IEnumerable<string> All(IStoreReader rows) => rows.Rows(WorkflowTables.Descendants, [], []).Select(DescendantIn);

    public static IEnumerable<string> Under(IStoreReader rows, string id) =>
        rows.RowsWithPrefix(WorkflowTables.Descendants, WorkflowTables.KeyOf(id)).Select(DescendantIn);

    public virtual void Add(Instance ancestor, Instance descendant)
    {
        ancestor.HasDescendants = true;
        descendant.Ancestor = ancestor.Id;
        workflows.Store.Put(WorkflowTables.Descendants, KeyOf(ancestor.Id, descendant.Id), []);
    }

    /// <summary>The next instances to visit below one. Histories stand in for the list where that has moved up or was never kept.</summary>
    public virtual IEnumerable<string> Below(Instance instance)
    {
        var history = instance.ListsAllChildren && !instance.Status.IsEnded() ? [] : instance.History.Page(workflows.Store).Events;
        var children = history.Where(each => each.Kind == WorkflowEventKind.ChildStarted).Select(each => each.Target!);
        return [.. Listed(instance), .. children.Where(child => workflows.Instances.Find(child)?.Parent?.Id == instance.Id)];
    }

    public void AfterEnd(Instance instance)
    {
        if (instance.Ancestor is not { } id)
        {
            return;
        }

        workflows.Store.Delete(WorkflowTables.Descendants, KeyOf(id, instance.Id));
        foreach (var descendant in TakeListed(instance))
        {
            Add(workflows.Instances.Find(id)!, descendant);
        }
    }

    public void AfterRewind(Instance instance)
    {
        var parent = instance.Parent is { } link ? workflows.Instances.Find(link.Id) : null;
        instance.Ancestor = null;
        if (parent is not null && parent.CreatedUnixMs <= instance.CreatedUnixMs)
        {
            Add(parent, instance);
        }
    }

    public void BeforePurge(Instance instance) => TakeListed(instance);

    private static StoreKey KeyOf(string ancestor, string descendant) => WorkflowTables.KeyOf(ancestor).Text(descendant);

    private static string DescendantIn(StoreRow row)
    {
        var key = new StoreKeyReader(row.Key);
        key.Text();
        return key.Text();
    }

    private List<string> Listed(Instance instance) => instance.HasDescendants ? [.. Under(workflows.Store, instance.Id)] : [];

    private List<Instance> TakeListed(Instance instance)
    {
        var taken = Listed(instance).ConvertAll(id => workflows.Instances.Find(id)!);
        foreach (var descendant in taken)
        {
            workflows.Store.Delete(WorkflowTables.Descendants, KeyOf(instance.Id, descendant.Id));
            descendant.Ancestor = null;
        }

        return taken;
    }
}
