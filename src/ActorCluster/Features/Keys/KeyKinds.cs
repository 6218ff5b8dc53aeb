using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Kv;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;
using Field = ActorCluster.Machine.Wire.Operation;
using Proto = ActorCluster.Kv.Wire;

namespace ActorCluster.Modules;

/// <summary>Keys, their leases and alarms.</summary>
internal sealed class KeyKinds : IOperationSet
{
    public IEnumerable<OperationKind> Kinds =>
    [
        new OperationKind<Proto.PutRequest, Put>(Field.PutFieldNumber, KvTranslation.ToCore)
        {
            FastDecoder = KvTranslation.DecodePut,
            Permission = KeyPermissions.CheckPutAsync,
            Cost = _ => new() { NeedsKeySpace = true },
        },
        new OperationKind<Proto.DeleteRangeRequest, DeleteRange>(Field.DeleteRangeFieldNumber, KvTranslation.ToCore)
        {
            Permission = (caller, delete) =>
            {
                KeyPermissions.CheckDelete(caller, delete);
                return default;
            },
        },
        new OperationKind<Proto.TxnRequest, Txn>(Field.TxnFieldNumber, KvTranslation.ToCore)
        {
            Permission = KeyPermissions.CheckTxnAsync,
            Cost = CostOf,
        },
        new OperationKind<Proto.TxnRequest, Txn>(
            LogFormat.LongTxnKind, txn => KvTranslation.ToCore(txn) with { MaxOperations = int.MaxValue })
        {
            Format = LogFormat.LongTxns,
            Cost = CostOf,
        },
        new OperationKind<Proto.TxnRequest, RequireKeys>(LogFormat.RequireKeysKind, txn => new(KvTranslation.ToCore(txn).Compares))
        {
            Format = LogFormat.CheckedOutcomes,
        },
        new OperationKind<Proto.CompactionRequest, Compact>(Field.CompactFieldNumber, KvTranslation.ToCore),
        new OperationKind<Proto.AlarmRequest, SetAlarm>(Field.AlarmFieldNumber, KvTranslation.ToCore),
        new OperationKind<Proto.ChangeLeases, LeaseOperation>(Field.LeasesFieldNumber, LeaseTranslation.ToCore)
        {
            Cost = change => new() { NeedsKeySpace = change is GrantLease },
        },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        PutResult put => new() { Put = KvTranslation.ToWire(put) },
        DeleteRangeResult deleted => new() { DeleteRange = KvTranslation.ToWire(deleted) },
        TxnResult txn => new() { Txn = KvTranslation.ToWire(txn) },
        LeaseResult leases => new() { Leases = LeaseTranslation.ToWire(leases.Leases) },
        AlarmResult alarm => new() { AlarmWasRaised = alarm.WasRaised },
        CompactResult => new() { Compact = new() },
        _ => null,
    };

    private static OperationCost CostOf(KvOperation operation) => new() { NeedsKeySpace = KvRules.PutsOf(operation).Any() };
}
