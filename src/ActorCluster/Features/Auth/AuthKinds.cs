using ActorCluster.Auth;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Storage;
using ActorCluster.Modules.Declaring;
using static ActorCluster.Core.Auth.AuthOperation;
using static ActorCluster.Modules.Declaring.OperationCost;
using Field = ActorCluster.Machine.Wire.Operation;
using Proto = ActorCluster.Auth.Wire;

namespace ActorCluster.Modules;

/// <summary>Users and roles.</summary>
internal sealed class AuthKinds : IOperationSet
{
    public IEnumerable<OperationKind> Kinds =>
    [
        new OperationKind<Proto.ChangeAuth, AuthOperation>(Field.AuthFieldNumber, AuthTranslation.ToCore) { Cost = CostOf },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        AuthChanged changed => new() { AuthRevision = changed.Revision },
        _ => null,
    };

    private static HeapGrowth GrowthBy(AuthOperation operation) => new(HeapKind.UsersAndRoles, AuthWeights.GrowthBy(operation));

    private static OperationCost CostOf(AuthOperation operation) => operation switch
    {
        AddUser or AddRole or GrantRole or GrantPermission => Data with { Heap = GrowthBy(operation) },
        Enable or Disable or ChangePassword => SteersWork with { Heap = GrowthBy(operation) },
        DeleteUser or DeleteRole or RevokeRole or RevokePermission => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
