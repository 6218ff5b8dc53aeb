namespace ActorCluster.Client.Administration;

/// <summary>
/// Authentication, users and roles. With authentication on, changes need the role root. Each call can throw
/// <see cref="ActorClusterException"/>.
/// </summary>
public interface IAuthClient
{
    /// <summary>Whether callers must log in.</summary>
    Task<AuthenticationStatus> GetStatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Requires a login from now on. The user root must exist, and gets the role root.</summary>
    Task EnableAsync(CancellationToken cancellationToken = default);

    /// <summary>Lets every caller do everything. Users and roles are kept.</summary>
    Task DisableAsync(CancellationToken cancellationToken = default);

    /// <summary>The names of all users.</summary>
    Task<IReadOnlyList<string>> ListUsersAsync(CancellationToken cancellationToken = default);

    /// <summary>Adds a user without roles. If the password is null, the user logs in by certificate only.</summary>
    Task AddUserAsync(string user, string? password, CancellationToken cancellationToken = default);

    /// <summary>Changes a user's password, which voids the user's tokens.</summary>
    Task ChangePasswordAsync(string user, string password, CancellationToken cancellationToken = default);

    /// <summary>Deletes a user.</summary>
    Task DeleteUserAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>The roles of a user.</summary>
    Task<IReadOnlyList<string>> GetRolesAsync(string user, CancellationToken cancellationToken = default);

    /// <summary>Gives a user a role.</summary>
    Task GrantRoleAsync(string user, string role, CancellationToken cancellationToken = default);

    /// <summary>Takes a role from a user.</summary>
    Task RevokeRoleAsync(string user, string role, CancellationToken cancellationToken = default);

    /// <summary>The names of all roles.</summary>
    Task<IReadOnlyList<string>> ListRolesAsync(CancellationToken cancellationToken = default);

    /// <summary>Adds a role without permissions.</summary>
    Task AddRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Deletes a role, and takes it from its users.</summary>
    Task DeleteRoleAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>The permissions of a role.</summary>
    Task<IReadOnlyList<RolePermission>> GetPermissionsAsync(string role, CancellationToken cancellationToken = default);

    /// <summary>Gives a role a permission. It replaces one for the same range.</summary>
    Task GrantPermissionAsync(string role, RolePermission permission, CancellationToken cancellationToken = default);

    /// <summary>Takes back the permission that has exactly this key and this end.</summary>
    Task RevokePermissionAsync(string role, Bytes key, Bytes end = default, CancellationToken cancellationToken = default);
}

/// <summary>The state of authentication.</summary>
/// <param name="IsEnabled">Whether callers must log in.</param>
/// <param name="Revision">Grows when users or roles change.</param>
public sealed record AuthenticationStatus(bool IsEnabled, long Revision);
