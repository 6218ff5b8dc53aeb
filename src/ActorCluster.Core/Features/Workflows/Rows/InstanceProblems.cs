using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>
/// The problems that an instance can have after its end. Lists show such an instance, and neither retention nor a forgetting removes it.
/// </summary>
internal static class InstanceProblems
{
    public static bool Has(IStoreReader rows, Instance instance, bool withFailure) => (withFailure && OpenFailures.Has(rows, instance))
        || rows.RowsWithPrefix(WorkflowTables.Parked, WorkflowTables.KeyOf(instance.Id)).Any();

    /// <summary>The ended instances that have a problem, in no order. It reads no instance without one.</summary>
    /// <param name="rows">The state.</param>
    /// <param name="withFailures">False leaves out those whose only problem is that they have failed.</param>
    public static IEnumerable<Instance> AllEnded(IStoreReader rows, bool withFailures) => rows.Rows(WorkflowTables.Parked, [], [])
        .Select(row => new StoreKeyReader(row.Key).Text())
        .Union(withFailures ? OpenFailures.In(rows) : [])
        .Select(id => WorkflowRows.Instance(rows, id))
        .OfType<Instance>()
        .Where(instance => instance.Status.IsEnded());
}
