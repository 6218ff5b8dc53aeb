using System.Collections.Immutable;
using ActorCluster.Core.Kv;
using static ActorCluster.Core.Auth.AuthOperation;
using static ActorCluster.Core.Auth.AuthState;

namespace ActorCluster.Core.Auth;

/// <summary>
/// How users and roles change. While authentication is on, the user root exists and has the role root. Refusals have etcd's texts,
/// because its clients compare them.
/// </summary>
internal static class AuthRules
{
    public const int TokenKeyBytes = 32;

    /// <summary>A user's name is part of a token, which must fit into a header.</summary>
    public const int MaxUserNameLength = 1024;

    public static Rejection UserNotFound { get; } = Conflict("user name not found");

    public static Rejection RoleNotFound { get; } = Conflict("role name not found");

    private static Rejection InvalidManagement { get; } = Invalid("invalid auth management");

    /// <summary>Why an operation cannot be applied; null if it can.</summary>
    public static Rejection? Check(AuthState state, AuthOperation operation) => operation switch
    {
        DeleteUser(Root) or DeleteRole(Root) or RevokeRole(Root, Root) when state.IsEnabled => InvalidManagement,
        Enable({ Length: not TokenKeyBytes }) => InvalidManagement,
        Enable when !state.Users.ContainsKey(Root) => Conflict("root user does not exist"),
        Enable when !state.Users[Root].Roles.Contains(Root) => Conflict("root user does not have root role"),
        AddUser("", _) => Invalid("user name is empty"),
        AddUser({ Length: > MaxUserNameLength }, _) => Invalid($"user name has more than {MaxUserNameLength} characters"),
        AddUser(var user, _) when state.Users.ContainsKey(user) => Conflict("user name already exists"),
        DeleteUser(var user) => FindUser(state, user),
        ChangePassword(var user, _) => FindUser(state, user),
        LogOut(var user, _) => FindUser(state, user),
        GrantRole(var user, var role) => FindUser(state, user) ?? (role == Root ? null : FindRole(state, role)),
        RevokeRole(var user, var role) =>
            FindUser(state, user) ?? (state.Users[user].Roles.Contains(role) ? null : Conflict("role is not granted to the user")),
        AddRole("") => Invalid("role name is empty"),
        AddRole(var role) when state.Roles.ContainsKey(role) => Conflict("role name already exists"),
        DeleteRole(var role) => FindRole(state, role),
        GrantPermission(var role, var permission) => IsValid(permission) ? FindRole(state, role) : InvalidManagement,
        RevokePermission(var role, var keys) => FindRole(state, role)
            ?? (state.Roles[role].Exists(held => IsFor(held, keys)) ? null : Conflict("permission is not granted to the role")),
        _ => null,
    };

    /// <summary>The state after an operation that <see cref="Check"/> has passed.</summary>
    public static AuthState Apply(AuthState state, AuthOperation operation)
    {
        var next = state with { Revision = state.Revision + 1 };
        var (users, roles) = (state.Users, state.Roles);
        return operation switch
        {
            Enable(var key) => state.IsEnabled ? state : state with { TokenKey = key },
            Disable => state.IsEnabled ? next with { TokenKey = default } : state,
            AddUser(var user, var hash) => WithUser(user, new AuthUser(hash, next.Revision, AuthUser.NoRoles)),
            DeleteUser(var user) => next with { Users = users.Remove(user) },
            ChangePassword(var user, _) when users[user].PasswordHash.IsEmpty => next,
            ChangePassword(var user, var hash) => WithUser(user, new AuthUser(hash, next.Revision, users[user].Roles)),
            GrantRole(var user, var role) when users[user].Roles.Contains(role) => state,
            GrantRole(var user, var role) => WithUser(user, users[user] with { Roles = users[user].Roles.Add(role) }),
            RevokeRole(var user, var role) => WithUser(user, Without(users[user], role)),
            LogOut(var user, var token) => WithUser(user, users[user] with { Revoked = users[user].Revoked.With(token) }),
            AddRole(var role) => WithRole(role, []),
            DeleteRole(var role) => next with
            {
                Roles = roles.Remove(role),
                Users = users.SetItems(users.Select(user => KeyValuePair.Create(user.Key, Without(user.Value, role)))),
            },
            GrantPermission(var role, var permission) => WithRole(role, With(roles[role], permission)),
            RevokePermission(var role, var keys) => WithRole(role, roles[role].RemoveAll(held => IsFor(held, keys))),
            _ => throw new ArgumentOutOfRangeException(nameof(operation), operation.GetType(), "an operation without a rule"),
        };

        AuthState WithUser(string name, AuthUser user) => next with { Users = users.SetItem(name, user) };

        AuthState WithRole(string name, ImmutableList<KeyPermission> held) => next with { Roles = roles.SetItem(name, held) };
    }

    private static AuthUser Without(AuthUser user, string role) => user with { Roles = user.Roles.Remove(role) };

    private static ImmutableList<KeyPermission> With(ImmutableList<KeyPermission> all, KeyPermission added) =>
        all.FindIndex(held => IsFor(held, added.Keys)) is >= 0 and var same
            ? all.SetItem(same, added)
            : all.Insert(all.Count(held => held.Keys.Key.Span.SequenceCompareTo(added.Keys.Key.Span) <= 0), added);

    private static bool IsFor(KeyPermission permission, KeyRange keys) =>
        permission.Keys.Key.Span.SequenceEqual(keys.Key.Span) && permission.Keys.End.Span.SequenceEqual(keys.End.Span);

    private static bool IsValid(KeyPermission permission) =>
        Enum.IsDefined(permission.Access) && !permission.Keys.Key.IsEmpty && permission.Keys.Contains(permission.Keys.Key.Span);

    private static Rejection? FindUser(AuthState state, string name) => state.Users.ContainsKey(name) ? null : UserNotFound;

    private static Rejection? FindRole(AuthState state, string name) => state.Roles.ContainsKey(name) ? null : RoleNotFound;

    private static Rejection Conflict(string text) => new(RejectionReason.Conflict, "etcdserver: " + text);

    private static Rejection Invalid(string text) => new(RejectionReason.Invalid, "etcdserver: " + text);
}
