using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys;

/// <summary>Checks well-formed operations against the keys, and chooses the branches of transactions.</summary>
internal static class KvDecisions
{
    public static Rejection? Decide(KeyReader keys, KvOperation operation, out KvOperation decided)
    {
        decided = operation;
        return operation switch
        {
            Put put when (put.IgnoreValue || put.IgnoreLease) && keys.Find(put.Key, keys.Revision) is null => KvRules.KeyNotFound,
            Put put => put.Lease != 0 && LeaseTable.Find(keys.Rows, put.Lease) is null ? KvRules.LeaseNotFound : null,
            DeleteRange or RenewLeases or ExpireLeases or SetAlarm => null,
            GrantLease grant => LeaseTable.Find(keys.Rows, grant.Id) is null ? null : KvRules.LeaseExists,
            RevokeLease revoke => LeaseTable.Find(keys.Rows, revoke.Id) is null ? KvRules.LeaseNotFound : null,
            ReadRange read => keys.Check(read.Revision),
            Txn txn => DecideTxn(keys, txn, out decided),
            Compact compact => compact.Revision <= keys.Compacted ? KvRules.Compacted : keys.Check(compact.Revision),
            _ => throw new ArgumentOutOfRangeException(nameof(operation), operation, "not an operation on keys"),
        };
    }

    private static Rejection? DecideTxn(KeyReader keys, Txn txn, out KvOperation decided)
    {
        var succeeded = Comparison.AllHold(keys, txn.Compares);
        var branch = succeeded ? txn.Success : txn.Failure;
        var steps = new KvOperation[branch.Count];
        decided = new DecidedTxn(succeeded, steps);
        for (var i = 0; i < steps.Length; i++)
        {
            if (Decide(keys, branch[i], out steps[i]) is { } rejection)
            {
                return rejection;
            }
        }

        return null;
    }
}
