using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Auth;

/// <summary>
/// Writes users and roles into a snapshot, and reads them. Each record begins with its kind:
/// <code>
/// 1 revision token-key
/// 2 user password-hash stamp count role…
/// 3 role count (access-octet key end)…
/// 4 user revoked-up-to count token…
/// </code>
/// </summary>
internal sealed class AuthCursor(AuthState state) : RecordCursor(RecordsOf(state))
{
    private const byte Head = 1;
    private const byte User = 2;
    private const byte Role = 3;
    private const byte Revoked = 4;

    public override bool IsUnused { get; } = state.Revision == AuthState.Empty.Revision;

    /// <summary>Adds the next record to a state.</summary>
    /// <exception cref="FormatException">The bytes are no record.</exception>
    public static AuthState Read(ref CompactReader reader, AuthState state) => reader.Octet() switch
    {
        Head => state with { Revision = reader.Number(), TokenKey = reader.Bytes() },
        User => state with { Users = state.Users.SetItem(reader.Text(), ReadUser(ref reader)) },
        Role => state with { Roles = state.Roles.SetItem(reader.Text(), [.. reader.List(ReadPermission)]) },
        Revoked => ReadRevoked(ref reader, state),
        var kind => throw new FormatException($"users and roles have no record of kind {kind}"),
    };

    private static IEnumerable<Action<RecordWriter>> RecordsOf(AuthState state)
    {
        yield return block =>
        {
            block.Octet(Head);
            block.Number(state.Revision);
            block.Bytes(state.TokenKey.Span);
        };
        foreach (var (name, user) in state.Users)
        {
            yield return block => WriteUser(block, name, user);
            if (user.Revoked.Later.Count > 0)
            {
                yield return block => WriteRevoked(block, name, user.Revoked);
            }
        }

        foreach (var (name, permissions) in state.Roles)
        {
            yield return block => WriteRole(block, name, permissions);
        }
    }

    private static void WriteUser(RecordWriter block, string name, AuthUser user)
    {
        block.Octet(User);
        block.Text(name);
        block.Bytes(user.PasswordHash.Span);
        block.Number(user.Stamp);
        block.Texts(user.Roles);
    }

    private static void WriteRevoked(RecordWriter block, string name, RevokedTokens revoked)
    {
        block.Octet(Revoked);
        block.Text(name);
        block.Number(revoked.UpTo);
        block.List(revoked.Later, static (to, token) => to.Number(token));
    }

    private static AuthState ReadRevoked(ref CompactReader reader, AuthState state)
    {
        var name = reader.Text();
        var revoked = new RevokedTokens(reader.Number(), [.. reader.List((ref CompactReader from) => from.Number())]);
        return state.Users.TryGetValue(name, out var user)
            ? state with { Users = state.Users.SetItem(name, user with { Revoked = revoked }) }
            : throw new FormatException("revoked tokens belong to no user");
    }

    private static void WriteRole(RecordWriter block, string name, IReadOnlyList<KeyPermission> permissions)
    {
        block.Octet(Role);
        block.Text(name);
        block.List(permissions, static (to, permission) =>
        {
            var (access, keys) = permission;
            to.Octet((byte)access);
            to.Bytes(keys.Key.Span);
            to.Bytes(keys.End.Span);
        });
    }

    private static AuthUser ReadUser(ref CompactReader reader) =>
        new(reader.Bytes(), reader.Number(), AuthUser.NoRoles.Union(reader.Texts()));

    private static KeyPermission ReadPermission(ref CompactReader reader) =>
        new((KeyAccess)reader.Octet(), new KeyRange(reader.Bytes(), reader.Bytes()));
}
