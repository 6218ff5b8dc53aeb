using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

/// <summary>Reads single rows, from the store between operations or from a snapshot.</summary>
internal static class WorkflowRows
{
    public static Instance? Instance(IStoreReader store, string id) =>
        store.Get(WorkflowTables.Instances, Encoding.UTF8.GetBytes(id)) is { } row ? Rows.Instance.Decode(id, row) : null;

    public static Entity? Entity(IStoreReader store, string id) =>
        store.Get(WorkflowTables.Entities, Encoding.UTF8.GetBytes(id)) is { } row ? Rows.Entity.Decode(id, row) : null;

    public static WorkflowEvent? Payload(this IStoreReader store, string id, PayloadSlot slot) =>
        store.Payload(WorkflowTables.KeyOf(id, slot));

    public static WorkflowEvent? Payload(this IStoreReader store, ReadOnlySpan<byte> key) =>
        store.Get(WorkflowTables.Payloads, key) is { } row ? EventCoding.Decode(row) : null;

    /// <param name="store">The store.</param>
    /// <param name="id">The instance or entity.</param>
    /// <param name="slot">The slot.</param>
    /// <param name="value">Null empties the slot.</param>
    public static void SetPayload(this IStore store, string id, PayloadSlot slot, WorkflowEvent? value)
    {
        if (value is null)
        {
            store.Delete(WorkflowTables.Payloads, WorkflowTables.KeyOf(id, slot));
        }
        else
        {
            store.Put(WorkflowTables.Payloads, WorkflowTables.KeyOf(id, slot), EventCoding.Encode(value).Span);
        }
    }
}
