using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Core.Storage;
using ActorCluster.Kv;
using static ActorCluster.Operations.OperationCost;
using Proto = ActorCluster.Kv.Wire;

namespace ActorCluster.Keys;

/// <summary>Keys, their leases and alarms.</summary>
internal sealed class KeyKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new ProtobufKind<Proto.PutRequest, Put>(LogKind.Put, KvTranslation.ToCore, _ => KeyData)
        {
            FastDecoder = KvTranslation.DecodePut,
            Permission = KeyPermissions.CheckPutAsync,
        },
        new ProtobufKind<Proto.DeleteRangeRequest, DeleteRange>(LogKind.DeleteRange, KvTranslation.ToCore, _ => FreesSpace)
        {
            Permission = (caller, delete) =>
            {
                KeyPermissions.CheckDelete(caller, delete);
                return default;
            },
        },
        new ProtobufKind<Proto.TxnRequest, Txn>(LogKind.Txn, KvTranslation.ToCore, CostOf)
        {
            Permission = KeyPermissions.CheckTxnAsync,
        },
        new ProtobufKind<Proto.TxnRequest, Txn>(
            LogKind.LongTxn, txn => KvTranslation.ToCore(txn) with { MaxOperations = int.MaxValue }, CostOf),
        new ProtobufKind<Proto.TxnRequest, RequireKeys>(
            LogKind.RequireKeys, txn => new(KvTranslation.ToCore(txn).Compares), _ => StoresNothing),
        new HandCodedKind<RaiseRevision>(LogKind.RaiseRevision, RaiseRevision.Decode, _ => StoresNothing),
        new ProtobufKind<Proto.CompactionRequest, Compact>(LogKind.Compact, KvTranslation.ToCore, _ => FreesSpace),
        new ProtobufKind<Proto.AlarmRequest, SetAlarm>(
            LogKind.Alarm,
            KvTranslation.ToCore,
            set => SteersWork with { Heap = set.IsRaised ? new(HeapKind.Alarms, Core.Machine.ReplicatedState.AlarmBytes) : null }),
        new ProtobufKind<Proto.ChangeLeases, LeaseOperation>(LogKind.Leases, KvTranslation.ToCore, CostOf),
    ];

    public AuditedChange? Describe(Operation operation) => operation switch
    {
        Compact compact => new("keys.compact", $"revision {compact.Revision}"),
        SetAlarm alarm => new(alarm.IsRaised ? "alarm.raise" : "alarm.disarm", $"{(Kv.Wire.AlarmType)alarm.Alarm.Kind}"),
        KvOperation keys when DeletesRange(keys) => new("keys.delete", NameRanges(keys)),
        _ => null,
    };

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        PutResult put => new() { Put = KvTranslation.ToWire(put) },
        DeleteRangeResult deleted => new() { DeleteRange = KvTranslation.ToWire(deleted) },
        TxnResult txn => new() { Txn = KvTranslation.ToWire(txn) },
        LeaseResult leases => new() { Leases = KvTranslation.ToWire(leases.Leases) },
        AlarmResult alarm => new() { AlarmWasRaised = alarm.WasRaised },
        CompactResult => new() { Compact = new() },
        _ => null,
    };

    private static OperationCost CostOf(Txn txn) => KvRules.PutsOf(txn).Any() ? KeyData : FreesSpace;

    private static OperationCost CostOf(LeaseOperation operation) => operation switch
    {
        GrantLease => KeyData with { Heap = new(HeapKind.Leases, StateMachine.LeaseExpiry.LeaseBytes) },
        RenewLeases => StoresNothing,
        RevokeLease or ExpireLeases => FreesSpace,
        _ => throw Undeclared(operation),
    };

    /// <summary>The deletion of one key is ordinary work.</summary>
    private static bool DeletesRange(KvOperation step) => step is Txn txn
        ? txn.Success.Any(DeletesRange) || txn.Failure.Any(DeletesRange)
        : step is DeleteRange { Keys.IsSingle: false };

    private static string NameRanges(KvOperation step) => step is Txn txn
        ? string.Join(", ", txn.Success.Concat(txn.Failure).Where(DeletesRange).Select(NameRanges))
        : Caller.Named(((DeleteRange)step).Keys);
}
