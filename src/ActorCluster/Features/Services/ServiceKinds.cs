using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Services;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Services;

/// <summary>The registry of services, and the owners of names. All their operations share one coding.</summary>
internal sealed class ServiceKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<ServiceOperation>(LogKind.Service, ServiceCoding.Decode, CostOf),
        new HandCodedKind<ServiceOperation>(LogKind.KeepCanceled, ServiceCoding.Decode, CostOf),
    ];

    public AuditedChange? Describe(Core.Operation operation) => null;

    private static OperationCost CostOf(ServiceOperation operation) => operation switch
    {
        RegisterService or ClaimNames => Setup,
        KeepWorkflows => SteersWork,
        RetireService or ReleaseNames => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
