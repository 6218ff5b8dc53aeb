using ActorCluster.Core.Auth;

namespace ActorCluster.Access;

/// <summary>Limits what the cluster does on a user's behalf, long after the request, to what that user may do now.</summary>
internal static class OwnerRights
{
    private const string RolesMark = " with roles ";

    /// <summary>
    /// The owner that a schedule, a subscription or a saga stores. The cluster has no record of a provider's users, so their roles follow
    /// the name: <c>oidc:ann with roles billing,shop</c>.
    /// </summary>
    public static string OwnerOf(Login login, AuthState auth) =>
        login.Provider is { } identity ? login.User + RolesMark + string.Join(',', identity.RolesIn(auth).Select(Escape)) : login.User;

    /// <summary>Null for a local user who has been deleted.</summary>
    public static AuthUser? AccountOf(AuthState auth, string owner)
    {
        var mark = owner.LastIndexOf(RolesMark, StringComparison.Ordinal);
        if (mark < 0 || !owner.StartsWith(ProviderIdentity.Prefix, StringComparison.Ordinal))
        {
            return auth.Users.GetValueOrDefault(owner);
        }

        var roles = owner[(mark + RolesMark.Length)..].Split(',');
        return ProviderIdentity.AccountWith(roles.Select(Uri.UnescapeDataString));
    }

    /// <summary>Returns which permission the owner lacks; null if none. An empty owner is the cluster itself.</summary>
    public static string? Problem(AuthState auth, string owner, KeyAccess access, string name) =>
        !auth.IsEnabled || owner.Length == 0
        || (AccountOf(auth, owner) is { } user && new Grants(auth, user).Allow(access, NamedPermissions.Named(name)))
            ? null
            : $"{owner} needs {access.ToString().ToLowerInvariant()} permission for '{name}'";

    /// <summary>Without spaces in the roles, the last mark is the real one, whatever the user's name contains.</summary>
    private static string Escape(string role) => role.Replace("%", "%25").Replace(" ", "%20").Replace(",", "%2C");
}
