namespace ActorCluster.Core.Kv;

/// <summary>A lease: its keys are deleted when it ends.</summary>
/// <param name="Id">Not 0.</param>
/// <param name="TtlSeconds">How long it lasts after its grant or its last renewal.</param>
/// <param name="Stamp">Names that grant or renewal. A lease never has the same stamp twice, even if its ID is used again.</param>
internal readonly record struct KeyLease(long Id, long TtlSeconds, long Stamp);

/// <summary>Operations on leases. A command that has one has no other operation on keys or leases.</summary>
internal abstract record LeaseOperation : KvOperation
{
    private protected LeaseOperation()
    {
    }
}

/// <summary>Creates a lease.</summary>
internal sealed record GrantLease(long Id, long TtlSeconds) : LeaseOperation;

/// <summary>Starts the time of leases anew. Unknown IDs are passed over.</summary>
internal sealed record RenewLeases(IReadOnlyList<long> Ids) : LeaseOperation;

/// <summary>Ends a lease and deletes its keys.</summary>
internal sealed record RevokeLease(long Id) : LeaseOperation;

/// <summary>
/// Ends the leases that still have these stamps. A renewal that stands earlier in the log wins, so even a leader that was deposed and
/// has missed renewals ends no lease early.
/// </summary>
internal sealed record ExpireLeases(IReadOnlyList<KeyLease> Leases) : LeaseOperation;

/// <summary>The leases that an operation has granted or renewed, or else ended.</summary>
internal sealed record LeaseResult(IReadOnlyList<KeyLease> Leases, bool HaveEnded) : KvResult;

/// <summary>Asks for one lease.</summary>
internal sealed record LeaseQuery(long Id, bool WithKeys) : KvQuery;

/// <param name="Lease">Null if there is no such lease.</param>
/// <param name="Keys">Its keys in order, if they were asked for.</param>
internal sealed record LeaseQueryResult(KeyLease? Lease, IReadOnlyList<ReadOnlyMemory<byte>> Keys) : QueryResult;

/// <summary>Asks for all leases.</summary>
internal sealed record LeasesQuery : KvQuery;

/// <param name="Leases">In the order of their IDs.</param>
internal sealed record LeasesQueryResult(IReadOnlyList<KeyLease> Leases) : QueryResult;
