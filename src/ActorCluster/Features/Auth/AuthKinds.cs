using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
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
        new HandCodedKind<LogOut>(LogKind.LogOut, LogOut.Decode, CostOf),
    ];

    public AuditedChange? Describe(Operation operation) => operation switch
    {
        Enable => new("auth.enable"),
        Disable => new("auth.disable"),
        AddUser add => new("user.add", add.User),
        DeleteUser delete => new("user.delete", delete.User),
        ChangePassword change => new("user.change-password", change.User),
        GrantRole grant => new("user.grant-role", $"{grant.Role} to {grant.User}"),
        RevokeRole revoke => new("user.revoke-role", $"{revoke.Role} from {revoke.User}"),
        AddRole add => new("role.add", add.Role),
        DeleteRole delete => new("role.delete", delete.Role),
        GrantPermission(var role, var (access, keys)) =>
            new("role.grant-permission", $"{access.ToString().ToLowerInvariant()} for {Caller.Named(keys)} to {role}"),
        RevokePermission revoke => new("role.revoke-permission", $"{Caller.Named(revoke.Keys)} from {revoke.Role}"),
        _ => null,
    };

    public Machine.Wire.OperationResult? Encode(OperationResult result) =>
        result is AuthChanged changed ? new() { AuthRevision = changed.Revision } : null;

    private static HeapGrowth GrowthBy(AuthOperation operation) => new(HeapKind.UsersAndRoles, AuthWeights.GrowthBy(operation));

    private static OperationCost CostOf(AuthOperation operation) => operation switch
    {
        AddUser or AddRole or GrantRole or GrantPermission => Setup with { Heap = GrowthBy(operation) },
        Enable or Disable or ChangePassword or LogOut => SteersWork with { Heap = GrowthBy(operation) },
        DeleteUser or DeleteRole or RevokeRole or RevokePermission => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
