using System.Text;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The failed instances that no operator has rewound, dismissed or purged. No ID is empty, so that key holds the count.</summary>
internal static class OpenFailures
{
    public static long CountIn(IStoreReader rows) =>
        rows.Get(WorkflowTables.Failures, []) is { } row ? new CompactReader(row).Number() : 0;

    public static bool Has(IStoreReader rows, Instance instance) =>
        instance.Status == WorkflowStatus.Failed && rows.Get(WorkflowTables.Failures, KeyOf(instance)) is not null;

    /// <summary>The IDs, in their order.</summary>
    public static IEnumerable<string> In(IStoreReader rows) =>
        rows.Rows(WorkflowTables.Failures, [0], []).Select(row => Encoding.UTF8.GetString(row.Key));

    public static void Add(IStore store, Instance failed)
    {
        if (!Has(store, failed))
        {
            store.Put(WorkflowTables.Failures, KeyOf(failed), []);
            SetCount(store, CountIn(store) + 1);
        }
    }

    /// <summary>Call it before the instance gets another status. Returns whether the instance was listed.</summary>
    public static bool Remove(IStore store, Instance instance)
    {
        if (!Has(store, instance))
        {
            return false;
        }

        store.Delete(WorkflowTables.Failures, KeyOf(instance));
        SetCount(store, CountIn(store) - 1);
        return true;
    }

    private static byte[] KeyOf(Instance instance) => Encoding.UTF8.GetBytes(instance.Id);

    private static void SetCount(IStore store, long count)
    {
        if (count == 0)
        {
            store.Delete(WorkflowTables.Failures, []);
            return;
        }

        var writer = new RecordWriter();
        writer.Number(count);
        store.Put(WorkflowTables.Failures, [], writer.Written.Span);
    }
}
