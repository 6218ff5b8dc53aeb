using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Storage;
using ActorCluster.Machine;
using static ActorCluster.Core.Auth.AuthOperation;
using static ActorCluster.Operations.OperationCost;
using Proto = ActorCluster.Auth.Wire;

namespace ActorCluster.Auth;

/// <summary>Users and roles.</summary>
internal sealed class AuthKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new ProtobufKind<Proto.ChangeAuth, AuthOperation>(LogKind.Auth, AuthTranslation.ToCore, CostOf),
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) =>
        result is AuthChanged changed ? new() { AuthRevision = changed.Revision } : null;

    private static HeapGrowth GrowthBy(AuthOperation operation) => new(HeapKind.UsersAndRoles, AuthWeights.GrowthBy(operation));

    private static OperationCost CostOf(AuthOperation operation) => operation switch
    {
        AddUser or AddRole or GrantRole or GrantPermission => Data with { Heap = GrowthBy(operation) },
        Enable or Disable or ChangePassword => SteersWork with { Heap = GrowthBy(operation) },
        DeleteUser or DeleteRole or RevokeRole or RevokePermission => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
