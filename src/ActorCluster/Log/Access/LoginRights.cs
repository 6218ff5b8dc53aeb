using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Access;

/// <summary>What a login may do in a state in which it holds.</summary>
internal static class LoginRights
{
    public static Grants GrantsOf(this AppliedAuth auth, Login login) => auth.GrantsOf(login.AccountIn(auth.State));

    public static string DefaultSpaceOf(this AppliedAuth auth, Login login) => SpaceRoles.DefaultSpaceOf(login.AccountIn(auth.State));

    /// <summary>Whether a user may use a space at all. Ask this of the default space's view.</summary>
    public static bool Admits(this AppliedAuth auth, Login login, string space) =>
        SpaceRoles.Admits(login.AccountIn(auth.State), auth.GrantsOf(login), space);

    /// <summary>Why a named space refuses a user even the requests that need only a login; null if it does not.</summary>
    public static string? ExclusionOf(this AppliedAuth auth, Login login) =>
        auth.SpaceName is { } space && auth.GrantsOf(login).IsEmpty ? $"{login.User} has no permission in space '{space}'" : null;
}
