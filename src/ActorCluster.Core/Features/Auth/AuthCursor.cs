using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Auth;

/// <summary>
/// Writes users and roles into a snapshot, and reads them. Each record begins with its kind:
/// <code>
/// 1 revision token-key
/// 2 user password-hash stamp count role…
/// 3 role count (access-octet key end)…
/// </code>
/// </summary>
internal sealed class AuthCursor(AuthState state) : IRecordSource
{
    private const byte Head = 1;
    private const byte User = 2;
    private const byte Role = 3;

    private readonly Queue<string> _users = new(state.Users.Keys);
    private readonly Queue<string> _roles = new(state.Roles.Keys);
    private bool _hasBegun;

    public bool IsUnused => state.Revision == AuthState.Empty.Revision;

    /// <summary>Adds the next record to a state.</summary>
    /// <exception cref="FormatException">The bytes are no record.</exception>
    public static AuthState Read(ref CompactReader reader, AuthState state) => reader.Octet() switch
    {
        Head => state with { Revision = reader.Number(), TokenKey = reader.Bytes() },
        User => state with { Users = state.Users.SetItem(reader.Text(), ReadUser(ref reader)) },
        Role => state with { Roles = state.Roles.SetItem(reader.Text(), [.. ReadPermissions(ref reader)]) },
        var kind => throw new FormatException($"users and roles have no record of kind {kind}"),
    };

    public bool Write(RecordWriter block, int size)
    {
        if (!_hasBegun)
        {
            _hasBegun = true;
            block.Octet(Head);
            block.Number(state.Revision);
            block.Bytes(state.TokenKey.Span);
        }

        while (block.Length < size && _users.TryDequeue(out var name))
        {
            WriteUser(block, name, state.Users[name]);
        }

        while (block.Length < size && _roles.TryDequeue(out var name))
        {
            WriteRole(block, name, state.Roles[name]);
        }

        return _users.Count + _roles.Count > 0;
    }

    /// <summary>The state never changes, so nothing was kept for this cursor.</summary>
    public void Dispose()
    {
    }

    private static void WriteUser(RecordWriter block, string name, AuthUser user)
    {
        block.Octet(User);
        block.Text(name);
        block.Bytes(user.PasswordHash.Span);
        block.Number(user.Stamp);
        block.Number(user.Roles.Count);
        foreach (var role in user.Roles)
        {
            block.Text(role);
        }
    }

    private static void WriteRole(RecordWriter block, string name, IReadOnlyList<KeyPermission> permissions)
    {
        block.Octet(Role);
        block.Text(name);
        block.Number(permissions.Count);
        foreach (var (access, keys) in permissions)
        {
            block.Octet((byte)access);
            block.Bytes(keys.Key.Span);
            block.Bytes(keys.End.Span);
        }
    }

    private static AuthUser ReadUser(ref CompactReader reader)
    {
        var (hash, stamp, roles) = (reader.Bytes(), reader.Number(), AuthUser.NoRoles);
        for (var left = reader.Count(); left > 0; left--)
        {
            roles = roles.Add(reader.Text());
        }

        return new AuthUser(hash, stamp, roles);
    }

    private static KeyPermission[] ReadPermissions(ref CompactReader reader)
    {
        var permissions = new KeyPermission[reader.Count()];
        for (var i = 0; i < permissions.Length; i++)
        {
            permissions[i] = new KeyPermission((KeyAccess)reader.Octet(), new KeyRange(reader.Bytes(), reader.Bytes()));
        }

        return permissions;
    }
}
