using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Access;

/// <summary>
/// A proof of who a caller is. A local user's login ends with the user, with the password, by a logout, and when authentication
/// is switched off. A provider's ends with its token.
/// </summary>
internal sealed record Login(string User, long Stamp, ReadOnlyMemory<byte> TokenKey)
{
    /// <summary>Null for a local user.</summary>
    public ProviderIdentity? Provider { get; private init; }

    /// <summary>A provider's readable name for the user; empty if there is none. It proves nothing, so no check uses it.</summary>
    public string Name { get; init; } = "";

    /// <summary>The number of the cluster's own token that proves it; null for any other proof.</summary>
    public long? Token { get; init; }

    public static Login? Of(string name, AuthState state) =>
        state.Users.TryGetValue(name, out var user) ? new Login(name, user.Stamp, state.TokenKey) : null;

    public static Login OfProvider(string subject, IEnumerable<string> roles, DateTimeOffset expires) =>
        new(ProviderIdentity.Prefix + subject, 0, default) { Provider = new(ProviderIdentity.AccountWith(roles), expires) };

    public bool HoldsIn(AuthState state) => Provider is not null
        ? Provider.RolesIn(state).Any()
        : state.Users.TryGetValue(User, out var user) && user.Stamp == Stamp && state.TokenKey.Span.SequenceEqual(TokenKey.Span)
            && !(Token is { } token && user.Revoked.Contains(token));

    /// <param name="state">A state in which this login holds.</param>
    public AuthUser AccountIn(AuthState state) => Provider?.Account ?? state.Users[User];
}

/// <summary>A caller with a token of the OpenID Connect provider. Its roles come from its claims, and never from a local user.</summary>
internal sealed record ProviderIdentity(AuthUser Account, DateTimeOffset Expires)
{
    /// <summary>Begins the names of such callers.</summary>
    public const string Prefix = "oidc:";

    public static AuthUser AccountWith(IEnumerable<string> roles) => new(default, 0, AuthUser.NoRoles.Union(roles));

    /// <summary>The roles that can give a permission. A mapping may also name roles that do not exist.</summary>
    public IEnumerable<string> RolesIn(AuthState state) => Account.Roles
        .Where(role => !SpaceRoles.NamesDefaultSpace(role))
        .Where(role => role == AuthState.Root || SpaceRoles.NamesAdministrator(role) || state.Roles.ContainsKey(role));
}
