using ActorCluster.Core.Keys;

namespace ActorCluster.Core.Kv;

/// <summary>
/// The keys that operations of one branch may write. None may be put twice, nor put and deleted; the two branches of a nested
/// transaction exclude each other and are not held against each other.
/// </summary>
internal sealed class Writes
{
    private readonly HashSet<ReadOnlyMemory<byte>> puts = new(KeyBytes.Comparer);
    private KeyRangeSet? deletes;
    private HashSet<ReadOnlyMemory<byte>>? singleDeletes;

    private Writes()
    {
    }

    /// <summary>All writes of the operations; null where a key is written twice.</summary>
    public static Writes? Of(IReadOnlyList<KvOperation> operations)
    {
        var writes = new Writes();
        foreach (var operation in operations)
        {
            if (operation is DeleteRange delete)
                writes.AddDelete(delete.Keys);
        }

        foreach (var operation in operations)
        {
            if (operation is Txn txn && !writes.AddNested(txn))
                return null;
        }

        foreach (var operation in operations)
        {
            if (operation is Put put && !writes.AddPut(put.Key))
                return null;
        }

        return writes;
    }

    private bool AddNested(Txn txn)
    {
        if (Of(txn.Success) is not { } success || Of(txn.Failure) is not { } failure)
            return false;
        foreach (var key in success.puts)
        {
            if (!AddPut(key))
                return false;
        }

        foreach (var key in failure.puts)
        {
            if (!success.puts.Contains(key) && !AddPut(key))
                return false;
        }

        foreach (var keys in (success.deletes?.Ranges ?? []).Concat(failure.deletes?.Ranges ?? []))
        {
            AddDelete(keys);
        }

        foreach (var key in (success.singleDeletes ?? []).Concat(failure.singleDeletes ?? []))
        {
            AddDelete(KeyRange.Single(key));
        }

        return true;
    }

    private void AddDelete(KeyRange keys)
    {
        if (keys.IsSingle)
        {
            (singleDeletes ??= new(KeyBytes.Comparer)).Add(keys.Key);
        }
        else
        {
            (deletes ??= new()).Add(keys);
        }
    }

    private bool AddPut(ReadOnlyMemory<byte> key) =>
        puts.Add(key) && singleDeletes?.Contains(key) != true && deletes?.Contains(key) != true;
}
