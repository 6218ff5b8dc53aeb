using ActorCluster.Auth.Wire;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using Google.Protobuf;
using static ActorCluster.Auth.Wire.ChangeAuth.Types;
using static ActorCluster.Core.Auth.AuthOperation;

namespace ActorCluster.Auth;

/// <summary>Translates between the wire forms of users and roles and those of the rules.</summary>
internal static class AuthTranslation
{
    /// <exception cref="FormatException">The change is incomplete.</exception>
    public static AuthOperation ToCore(ChangeAuth change) => change.Kind switch
    {
        Kind.Enable => new Enable(change.TokenKey.Memory),
        Kind.Disable => new Disable(),
        Kind.AddUser => new AddUser(change.User, change.PasswordHash.Memory),
        Kind.DeleteUser => new DeleteUser(change.User),
        Kind.ChangePassword => new ChangePassword(change.User, change.PasswordHash.Memory),
        Kind.GrantRole => new GrantRole(change.User, change.Role),
        Kind.RevokeRole => new RevokeRole(change.User, change.Role),
        Kind.AddRole => new AddRole(change.Role),
        Kind.DeleteRole => new DeleteRole(change.Role),
        Kind.GrantPermission when change.Permission is { } permission => new GrantPermission(change.Role, ToCore(permission)),
        Kind.RevokePermission when change.Permission is { } permission => new RevokePermission(change.Role, ToCore(permission).Keys),
        _ => throw new FormatException("an incomplete change of users and roles"),
    };

    public static Permission ToWire(KeyPermission permission) => new()
    {
        PermType = (Permission.Types.Type)permission.Access,
        Key = ByteString.CopyFrom(permission.Keys.Key.Span),
        RangeEnd = ByteString.CopyFrom(permission.Keys.End.Span),
    };

    private static KeyPermission ToCore(Permission permission) =>
        new((KeyAccess)permission.PermType, new KeyRange(permission.Key.Memory, permission.RangeEnd.Memory));
}
