using ActorCluster.Access;
using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using static ActorCluster.Core.Auth.KeyAccess;

namespace ActorCluster.Keys;

/// <summary>The permissions that reads and writes of keys need.</summary>
internal static class KeyPermissions
{
    public static KeyRange KeysOf(ByteString key, ByteString? end = null) => new(key.Memory, end?.Memory ?? default);

    public static void CheckRange(Caller caller, RangeRequest range) => caller.Require(Read, KeysOf(range.Key, range.RangeEnd));

    public static void CheckDelete(Caller caller, DeleteRangeRequest delete) =>
        caller.Require(delete.PrevKv ? ReadWrite : Write, KeysOf(delete.Key, delete.RangeEnd));

    /// <summary>A key of another user on a lease would keep its owner from renewing and revoking it.</summary>
    public static ValueTask CheckPutAsync(Caller caller, PutRequest put)
    {
        caller.Require(put.PrevKv ? ReadWrite : Write, KeysOf(put.Key));
        return caller.RequireLeaseAsync(Write, put.Lease);
    }

    /// <summary>Checks both branches, at every depth.</summary>
    public static async ValueTask CheckTxnAsync(Caller caller, TxnRequest txn)
    {
        foreach (var compare in txn.Compare)
        {
            caller.Require(Read, KeysOf(compare.Key, compare.RangeEnd));
        }

        foreach (var operation in txn.Success.Concat(txn.Failure))
        {
            switch (operation.RequestCase)
            {
                case RequestOp.RequestOneofCase.RequestRange:
                    CheckRange(caller, operation.RequestRange);
                    break;
                case RequestOp.RequestOneofCase.RequestDeleteRange:
                    CheckDelete(caller, operation.RequestDeleteRange);
                    break;
                case RequestOp.RequestOneofCase.RequestPut:
                    await CheckPutAsync(caller, operation.RequestPut);
                    break;
                case RequestOp.RequestOneofCase.RequestTxn:
                    await CheckTxnAsync(caller, operation.RequestTxn);
                    break;
                default:
                    caller.RequireRoot();
                    break;
            }
        }
    }
}
