using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>Finds an activity by the token of an attempt whose lease has ended. The caller saves the items that this returns.</summary>
internal class LateAttempts(RuleContext context)
{
    private const int MaxPerItem = 100;

    public WorkKey? KeyOf(WorkToken token) =>
        context.Store.Get(WorkflowTables.Attempts, WorkflowTables.KeyOf(token)) is { } key ? WorkKey.Decode(key) : null;

    /// <summary>Lets the current attempt of an activity report after its lease has ended. Turns and entity batches stay fenced.</summary>
    public virtual WorkItem Keep(WorkItem item)
    {
        if (item is not { Kind: WorkKind.Activity, State: WorkState.Leased })
        {
            return item;
        }

        item = item.LateAttempts.Count < MaxPerItem ? item : Forget(item, item.LateAttempts[0]);
        context.Store.Put(WorkflowTables.Attempts, WorkflowTables.KeyOf(item.Token), item.Key.Encode());
        return item with { LateAttempts = [.. item.LateAttempts, item.Token] };
    }

    public WorkItem Forget(WorkItem item, WorkToken token)
    {
        if (!item.LateAttempts.Contains(token))
        {
            return item;
        }

        context.Store.Delete(WorkflowTables.Attempts, WorkflowTables.KeyOf(token));
        return item with { LateAttempts = [.. item.LateAttempts.Where(each => each != token)] };
    }

    public void ForgetAll(WorkItem item)
    {
        foreach (var token in item.LateAttempts)
        {
            context.Store.Delete(WorkflowTables.Attempts, WorkflowTables.KeyOf(token));
        }
    }
}
