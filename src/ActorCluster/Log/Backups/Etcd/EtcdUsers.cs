using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using static ActorCluster.Core.Auth.AuthOperation;

namespace ActorCluster.Backups.Etcd;

/// <summary>
/// Reads users and roles from etcd's buckets. They pass through <see cref="AuthRules"/>, so the result keeps its invariants.
/// <code>
/// authRoles  name → {1 name, 2 {1 access, 2 key, 3 range-end}…}
/// authUsers  name → {1 name, 2 bcrypt-hash, 3 role…, 4 {1 no-password}}
/// auth       authEnabled → 0 or 1; authRevision → 8 bytes, big-endian
/// </code>
/// </summary>
internal sealed class EtcdUsers(Action<string> warn)
{
    private AuthState _state = AuthState.Empty;

    public AuthState Read(Func<string, IEnumerable<BoltEntry>> bucket, ReadOnlyMemory<byte> tokenKey)
    {
        foreach (var (name, value) in bucket("authRoles"))
        {
            ReadRole(NameOf(name), new EtcdRecord(value, fields: 2));
        }

        foreach (var (name, value) in bucket("authUsers"))
        {
            ReadUser(NameOf(name), new EtcdRecord(value, fields: 4));
        }

        foreach (var (name, value) in bucket("auth"))
        {
            switch (NameOf(name))
            {
                case "authEnabled" when value.Span is [0 or 1]:
                    Apply("authentication", value.Span is [1] ? new Enable(tokenKey) : new Disable());
                    break;
                case "authRevision" when value.Length == sizeof(long):
                    _state = _state with { Revision = Math.Max(_state.Revision, BinaryPrimitives.ReadInt64BigEndian(value.Span)) };
                    break;
                default:
                    throw new FormatException("the authentication settings are damaged");
            }
        }

        return _state;
    }

    private static string NameOf(ReadOnlyMemory<byte> name) => Utf8.IsValid(name.Span)
        ? Encoding.UTF8.GetString(name.Span)
        : throw new FormatException("the name of a user or a role is not UTF-8");

    private void ReadRole(string name, EtcdRecord role)
    {
        var subject = $"role '{name}'";
        Apply(subject, NameOf(role.Bytes(1)) == name ? new AddRole(name) : throw new FormatException($"{subject} is damaged"));
        foreach (var permission in role.Repeated(2).Select(bytes => new EtcdRecord(bytes, fields: 3)))
        {
            // etcd 3.4 accepts any range. No key is empty, so a range from the empty key begins at the zero byte.
            var (access, key, end) = ((KeyAccess)permission.Number(1), permission.Bytes(2), permission.Bytes(3));
            var keys = new KeyRange(key.IsEmpty && !end.IsEmpty ? new byte[1] : key, end);
            if (keys.Key.IsEmpty || !keys.Contains(keys.Key.Span) || !Enum.IsDefined(access))
            {
                warn($"a permission of {subject} allows nothing and is left out");
                continue;
            }

            // etcd can hold several permissions for one range, and allows what any of them allows.
            var hasOtherAccess = _state.Roles[name].Exists(held =>
                held.Access != access && held.Keys.Key.Span.SequenceEqual(keys.Key.Span) && held.Keys.End.Span.SequenceEqual(end.Span));
            Apply(subject, new GrantPermission(name, new KeyPermission(hasOtherAccess ? KeyAccess.ReadWrite : access, keys)));
        }
    }

    private void ReadUser(string name, EtcdRecord user)
    {
        var subject = $"user '{name}'";
        var hash = new EtcdRecord(user.Bytes(4), fields: 1).Number(1) == 0 ? user.Bytes(2) : default;
        if (!hash.IsEmpty && !BcryptHash.IsSupported(hash.Span))
        {
            throw new FormatException($"the password of {subject} is not a bcrypt hash of cost 4 to 16: set it again in etcd");
        }

        Apply(subject, NameOf(user.Bytes(1)) == name ? new AddUser(name, hash) : throw new FormatException($"{subject} is damaged"));
        foreach (var role in user.Repeated(3))
        {
            Apply(subject, new GrantRole(name, NameOf(role)));
        }
    }

    private void Apply(string subject, AuthOperation operation) => _state = AuthRules.Check(_state, operation) is { } rejection
        ? throw new FormatException($"{subject} is invalid: {rejection.Message}")
        : AuthRules.Apply(_state, operation);
}
