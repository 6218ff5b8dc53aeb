using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Auth;

/// <summary>A change of users and roles. Hashes and keys are made before it enters the log, which never holds a password.</summary>
internal abstract record AuthOperation : Operation
{
    private AuthOperation()
    {
    }

    public sealed record Enable(ReadOnlyMemory<byte> TokenKey) : AuthOperation;

    public sealed record Disable : AuthOperation;

    public sealed record AddUser(string User, ReadOnlyMemory<byte> PasswordHash) : AuthOperation;

    public sealed record DeleteUser(string User) : AuthOperation;

    public sealed record ChangePassword(string User, ReadOnlyMemory<byte> PasswordHash) : AuthOperation;

    public sealed record GrantRole(string User, string Role) : AuthOperation;

    public sealed record RevokeRole(string User, string Role) : AuthOperation;

    public sealed record AddRole(string Role) : AuthOperation;

    public sealed record DeleteRole(string Role) : AuthOperation;

    /// <summary>Replaces a permission of the role for exactly the same keys.</summary>
    public sealed record GrantPermission(string Role, KeyPermission Permission) : AuthOperation;

    public sealed record RevokePermission(string Role, KeyRange Keys) : AuthOperation;

    /// <summary>Revokes one of a user's tokens. See <see cref="RevokedTokens"/>.</summary>
    public sealed record LogOut(string User, long Token) : AuthOperation, IHandCoded
    {
        int IHandCoded.Kind => LogKind.LogOut;

        public static LogOut Decode(ReadOnlyMemory<byte> bytes) =>
            FieldCoding.Decode(bytes, (ref CompactReader from) => new LogOut(from.Text(), from.Number()));

        void IHandCoded.Write(RecordWriter writer)
        {
            writer.Text(User);
            writer.Number(Token);
        }
    }
}

/// <param name="Revision"><see cref="AuthState.Revision"/> after the operation.</param>
internal sealed record AuthChanged(long Revision) : OperationResult;
