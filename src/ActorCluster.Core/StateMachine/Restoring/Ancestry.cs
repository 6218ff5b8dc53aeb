using System.Buffers.Binary;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.StateMachine.Restoring;

/// <summary>
/// The ID of the cluster that first had this data. That cluster itself has no such row, so its log needs no entry for it.
/// Each backup gets the row, and a restored cluster keeps it.
/// </summary>
internal static class Ancestry
{
    /// <summary>The empty key → the ID.</summary>
    public static readonly Table Rows = new(243);

    public static ulong? In(IStoreReader store) => store.Get(Rows, []) is { } row ? BinaryPrimitives.ReadUInt64BigEndian(row) : null;

    /// <summary>For the state of a cluster that no node runs.</summary>
    public static void Keep(IStore store, ulong clusterId) => store.Put(Rows, [], RowOf(In(store) ?? clusterId));

    public static byte[] RowOf(ulong ancestry)
    {
        var row = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(row, ancestry);
        return row;
    }
}
