using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;

namespace ActorCluster.Kv;

/// <summary>Translates operations on leases between the log's form and the store's.</summary>
internal static class LeaseTranslation
{
    /// <exception cref="FormatException">The operation names no kind.</exception>
    public static LeaseOperation ToCore(ChangeLeases wire) => wire.KindCase switch
    {
        ChangeLeases.KindOneofCase.Grant => new GrantLease(wire.Grant.Id, wire.Grant.TtlSeconds),
        ChangeLeases.KindOneofCase.Renew => new RenewLeases(wire.Renew.Ids),
        ChangeLeases.KindOneofCase.Revoke => new RevokeLease(wire.Revoke),
        ChangeLeases.KindOneofCase.Expire =>
            new ExpireLeases([.. wire.Expire.Leases.Select(lease => new KeyLease(lease.Id, lease.TtlSeconds, lease.Stamp))]),
        _ => throw new FormatException("an operation on leases names no kind"),
    };

    public static LeaseRecords ToWire(IEnumerable<KeyLease> leases) =>
        new() { Leases = { leases.Select(each => new LeaseRecord { Id = each.Id, TtlSeconds = each.TtlSeconds, Stamp = each.Stamp }) } };
}
