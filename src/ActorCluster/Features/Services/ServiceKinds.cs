using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Services;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Services;

/// <summary>The registry of services, the owners of names, and contracts. All their operations share one coding.</summary>
internal sealed class ServiceKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<ServiceOperation>(LogKind.Service, ServiceCoding.Decode, CostOf),
        new HandCodedKind<ServiceOperation>(LogKind.KeepCanceled, ServiceCoding.Decode, CostOf),
        new HandCodedKind<ServiceOperation>(LogKind.RecordContract, ServiceCoding.Decode, CostOf),
        new HandCodedKind<ServiceOperation>(LogKind.ClaimWrites, ServiceCoding.Decode, CostOf),
    ];

    public AuditedChange? Describe(Core.Operation operation) => null;

    private static OperationCost CostOf(ServiceOperation operation) => operation switch
    {
        RegisterService or ClaimNames or RecordContract => Setup,
        KeepWorkflows => SteersWork,
        RetireService or ReleaseNames => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
