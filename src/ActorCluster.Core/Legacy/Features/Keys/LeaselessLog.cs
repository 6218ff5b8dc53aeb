using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Legacy.Keys;

/// <summary>The first release had no leases. A log in which none was granted yet may be from that release.</summary>
internal static class LeaselessLog
{
    /// <summary>That release refused a transaction that names a lease, whichever branch was taken.</summary>
    public static bool Refuses(KvOperation operation, long lastLeaseStamp) =>
        lastLeaseStamp == 0 && operation is Txn && KvRules.PutsOf(operation).Any(put => put.Lease != 0);
}
