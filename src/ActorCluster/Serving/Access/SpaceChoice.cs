using ActorCluster.Core.Spaces;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>Marks a request that names no space, and so goes to its user's default space.</summary>
internal sealed class SpaceChoice
{
    private static readonly SpaceChoice ByUser = new();

    public static void MarkByUser(HttpContext context) => context.Features.Set(ByUser);

    public static bool IsByUser(HttpContext context) => context.Features.Get<SpaceChoice>() is not null;

    /// <summary>A request is routed before its node has caught up with the users, so its admission checks the choice again.</summary>
    /// <exception cref="ReadUnavailableException">The request has reached another space than its user's.</exception>
    public static void Confirm(HttpContext context, AppliedAuth auth, Login login, string? reached)
    {
        if (IsByUser(context) && (auth.HasDefaultSpaces || reached is not null || login.Provider is not null)
            && auth.DefaultSpaceOf(login) != (reached ?? Space.Default))
        {
            throw new ReadUnavailableException($"the default space of {login.User} has just changed: nothing was done; repeat the request");
        }
    }
}
