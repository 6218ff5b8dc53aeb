using ActorCluster.Core.Auth;

namespace ActorCluster.Access;

/// <summary>Limits what the cluster does on a user's behalf, long after the request, to what that user may do now.</summary>
internal static class OwnerRights
{
    /// <summary>Returns which permission the owner lacks; null if none. An empty owner is the cluster itself.</summary>
    public static string? Problem(AuthState auth, string owner, KeyAccess access, string name) =>
        !auth.IsEnabled || owner.Length == 0
        || (auth.Users.TryGetValue(owner, out var user) && new Grants(auth, user).Allow(access, NamedPermissions.Named(name)))
            ? null
            : $"{owner} needs {access.ToString().ToLowerInvariant()} permission for '{name}'";
}
