using static ActorCluster.Core.Auth.AuthOperation;

namespace ActorCluster.Core.Auth;

/// <summary>The heap bytes of users and roles. A snapshot copies each of them whole, into a buffer that grows by doubling.</summary>
internal static class AuthWeights
{
    /// <summary>A bcrypt hash, which a new password only replaces.</summary>
    private const int HashBytes = 60;

    private const long Copies = 6;
    private const long TokenBytes = 128;

    public static long Of(AuthState state) =>
        state.Users.Keys.Sum(user => OfUser(state, user)) + state.Roles.Keys.Sum(role => OfRole(state, role));

    /// <summary>The weight of the part of a state that an operation can change.</summary>
    public static long Of(AuthState state, AuthOperation operation) => operation switch
    {
        AddUser add => OfUser(state, add.User),
        DeleteUser delete => OfUser(state, delete.User),
        ChangePassword change => OfUser(state, change.User),
        LogOut logOut => OfUser(state, logOut.User),
        GrantRole grant => OfUser(state, grant.User),
        RevokeRole revoke => OfUser(state, revoke.User),
        AddRole add => OfRole(state, add.Role),
        GrantPermission grant => OfRole(state, grant.Role),
        RevokePermission revoke => OfRole(state, revoke.Role),
        _ => Of(state),
    };

    public static long GrowthBy(AuthOperation operation) => operation switch
    {
        AddUser add => Of(add.User) + (Copies * add.PasswordHash.Length),
        ChangePassword change => Copies * (change.PasswordHash.Length - HashBytes),
        LogOut => TokenBytes,
        GrantRole grant => Of(grant.Role),
        AddRole add => Of(add.Role),
        GrantPermission grant => Of(grant.Permission),
        _ => 0,
    };

    private static long OfUser(AuthState state, string name) => state.Users.TryGetValue(name, out var user)
        ? Of(name) + (Copies * user.PasswordHash.Length) + user.Roles.Sum(Of) + (TokenBytes * user.Revoked.Later.Count)
        : 0;

    private static long OfRole(AuthState state, string name) => state.Roles.TryGetValue(name, out var held) ? Of(name) + held.Sum(Of) : 0;

    private static long Of(string name) => 320 + (Copies * name.Length);

    private static long Of(KeyPermission permission) => 320 + (Copies * (permission.Keys.Key.Length + permission.Keys.End.Length));
}
