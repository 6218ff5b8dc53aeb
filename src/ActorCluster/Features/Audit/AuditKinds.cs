using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.StateMachine;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Audit;

/// <summary>The audit trail has limits of its own, so a full quota or a low disk hides nothing.</summary>
internal sealed class AuditKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<AuditChanges>(LogKind.AuditChanges, AuditChanges.Decode, _ => ContinuesWork),
        new HandCodedKind<StoreAudit>(LogKind.StoreAudit, StoreAudit.Decode, _ => ContinuesWork),
        new HandCodedKind<ExpireAudit>(LogKind.ExpireAudit, ExpireAudit.Decode, _ => FreesSpace),
    ];

    public AuditedChange? Describe(Operation operation) => null;
}
