using System.Collections.Immutable;
using System.Text;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Spaces;

/// <summary>
/// Users and roles are in the default log. A permission for <c>+spaces/orders/KEY</c> there is a permission for <c>KEY</c> in the space
/// orders, and the role <c>+default-space/orders</c> sends its users' requests there.
/// </summary>
internal static class SpaceRoles
{
    public const string DefaultSpacePrefix = "+default-space/";

    /// <summary>The users and roles as a space sees them.</summary>
    public static AuthState Within(AuthState state, string space)
    {
        var all = KeyRange.Prefix(Encoding.UTF8.GetBytes($"+spaces/{space}/"));
        return state with
        {
            Roles = state.Roles.SetItems(state.Roles.Select(role => KeyValuePair.Create(
                role.Key, role.Value.Select(permission => Within(permission, all)).OfType<KeyPermission>().ToImmutableList()))),
        };
    }

    public static string DefaultSpaceOf(AuthState state, string? user) =>
        user is not null && state.Users.TryGetValue(user, out var found) && found.Roles.FirstOrDefault(NamesDefaultSpace) is { } role
            ? role[DefaultSpacePrefix.Length..]
            : Space.Default;

    public static bool HasDefaultSpaces(AuthState state) => state.Users.Values.Any(user => user.Roles.Any(NamesDefaultSpace));

    public static bool NamesDefaultSpace(string role) => role.StartsWith(DefaultSpacePrefix, StringComparison.Ordinal);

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
