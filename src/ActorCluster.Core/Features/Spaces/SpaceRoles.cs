using System.Collections.Immutable;
using System.Text;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Spaces;

/// <summary>
/// Users and roles are in the default log. A permission for <c>+spaces/orders/KEY</c> there is a permission for <c>KEY</c> in the space
/// orders. The role <c>+default-space/orders</c> sends its users' requests there, and <c>+space-admin/orders</c> administers it.
/// </summary>
internal static class SpaceRoles
{
    public const string DefaultSpacePrefix = "+default-space/";

    private const string AdministratorPrefix = "+space-admin/";

    private static readonly KeyPermission Everything = new(KeyAccess.ReadWrite, KeyRange.From(new byte[] { 0 }));

    public static string AdministratorOf(string space) => AdministratorPrefix + space;

    /// <summary>The users and roles as a space sees them.</summary>
    public static AuthState Within(AuthState state, string space)
    {
        var all = NamesOf(space);
        var roles = state.Roles.SetItems(state.Roles.Select(role => KeyValuePair.Create(
            role.Key, role.Value.Select(permission => Within(permission, all)).OfType<KeyPermission>().ToImmutableList())));
        return state with { Roles = roles.SetItem(AdministratorOf(space), [Everything]) };
    }

    /// <summary>
    /// Whether a user may use a space at all. As in etcd, the default space admits a user without permissions. It refuses a tenant: a user
    /// whose only rights, or whose default space, are elsewhere.
    /// </summary>
    /// <param name="user">The user.</param>
    /// <param name="grants">The user's grants in the default space.</param>
    /// <param name="space">The space, which need not exist.</param>
    public static bool Admits(AuthUser user, Grants grants, string space) => space == Space.Default
        ? !grants.IsEmpty || !(grants.NamesSpaces || user.Roles.Any(role => NamesDefaultSpace(role) || NamesAdministrator(role)))
        : grants.IsRoot || grants.Touch(NamesOf(space)) || user.Roles.Contains(AdministratorOf(space));

    /// <summary>
    /// The changes that end all access that was given to this space alone. Wider permissions stay, because they are also meant for spaces
    /// that do not exist yet. So does the role for the default space: without it, its users' requests would go to another space.
    /// </summary>
    public static List<AuthOperation> Revoking(AuthState state, string space)
    {
        var all = NamesOf(space);
        List<AuthOperation> changes =
        [
            .. from role in state.Roles
               from permission in role.Value
               where Grants.LiesWithin(permission.Keys, all)
               select new AuthOperation.RevokePermission(role.Key, permission.Keys),
        ];
        return state.Roles.ContainsKey(AdministratorOf(space))
            ? [.. changes, new AuthOperation.DeleteRole(AdministratorOf(space))]
            : changes;
    }

    public static string DefaultSpaceOf(AuthUser? user) =>
        user?.Roles.FirstOrDefault(NamesDefaultSpace) is { } role ? role[DefaultSpacePrefix.Length..] : Space.Default;

    public static bool HasDefaultSpaces(AuthState state) => state.Users.Values.Any(user => user.Roles.Any(NamesDefaultSpace));

    public static bool NamesDefaultSpace(string role) => role.StartsWith(DefaultSpacePrefix, StringComparison.Ordinal);

    public static bool NamesAdministrator(string role) => role.StartsWith(AdministratorPrefix, StringComparison.Ordinal);

    private static KeyRange NamesOf(string space) => KeyRange.Prefix(Encoding.UTF8.GetBytes($"+spaces/{space}/"));

    private static KeyPermission? Within(KeyPermission permission, KeyRange all)
    {
        var (keys, length) = (permission.Keys, all.Key.Length);
        var beginsInside = all.Contains(keys.Key.Span);
        if (keys.IsSingle)
        {
            return beginsInside && keys.Key.Length > length ? permission with { Keys = KeyRange.Single(keys.Key[length..]) } : null;
        }

        if (!beginsInside && !keys.Contains(all.Key.Span))
        {
            return null;
        }

        var first = beginsInside && keys.Key.Length > length ? keys.Key[length..] : new byte[] { 0 };
        var endsInside = !keys.IsOpenEnded && all.Contains(keys.End.Span);

        // The end \0 would mean "no end", and no key lies before it.
        return !endsInside ? permission with { Keys = KeyRange.From(first) }
            : keys.End.Span[length..] is [] or [0] ? null
            : permission with { Keys = new(first, keys.End[length..]) };
    }
}
