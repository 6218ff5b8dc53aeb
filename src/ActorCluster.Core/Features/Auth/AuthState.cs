using System.Collections.Immutable;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Auth;

/// <summary>Users and roles at one place in the log. It never changes, so any thread may read it.</summary>
/// <param name="Revision">Counts the changes, from 1.</param>
/// <param name="TokenKey">Signs tokens; empty while authentication is off.</param>
/// <param name="Users">By name.</param>
/// <param name="Roles">The permissions of each role, in the order of their keys.</param>
internal sealed record AuthState(
    long Revision,
    ReadOnlyMemory<byte> TokenKey,
    ImmutableSortedDictionary<string, AuthUser> Users,
    ImmutableSortedDictionary<string, ImmutableList<KeyPermission>> Roles)
{
    /// <summary>The role that may do everything, and the user who must have it while authentication is on.</summary>
    public const string Root = "root";

    public static AuthState Empty { get; } = new(
        1,
        default,
        ImmutableSortedDictionary.Create<string, AuthUser>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, ImmutableList<KeyPermission>>(StringComparer.Ordinal));

    public bool IsEnabled => !TokenKey.IsEmpty;
}

/// <param name="PasswordHash">Empty for a user who logs in by certificate only.</param>
/// <param name="Stamp">The revision at which the user was added or got this password. Tokens with another stamp are void.</param>
/// <param name="Roles">All of them exist, except perhaps root.</param>
internal sealed record AuthUser(ReadOnlyMemory<byte> PasswordHash, long Stamp, ImmutableSortedSet<string> Roles)
{
    internal static ImmutableSortedSet<string> NoRoles { get; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public RevokedTokens Revoked { get; init; } = RevokedTokens.None;
}

/// <summary>What a role may do with some keys.</summary>
internal sealed record KeyPermission(KeyAccess Access, KeyRange Keys);

/// <summary>Numbered as on etcd's wire.</summary>
internal enum KeyAccess
{
    Read = 0,
    Write = 1,
    ReadWrite = 2,
}
