using System.Security.Cryptography;
using ActorCluster.Access;
using ActorCluster.Auth.Wire;
using ActorCluster.Background;
using ActorCluster.Core.Auth;
using ActorCluster.IO;
using ActorCluster.Machine;
using Google.Protobuf;
using static ActorCluster.Auth.Wire.ChangeAuth.Types;

namespace ActorCluster.Auth;

/// <summary>
/// Turns logins on with the hash of root's password that an operator's command has left in the data directory. The node asks for logins
/// from its start, so the cluster is never open. Where authentication is on already, the file is only deleted.
/// </summary>
internal sealed class FirstLogin(string dataDirectory, IReplica log, AuthView view)
{
    private const string FileName = "first-login";
    private const string MetricsRole = "metrics";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public static void Save(string dataDirectory, byte[] passwordHash) =>
        OwnerOnly.Replace(Path.Combine(OwnerOnly.CreateFolder(dataDirectory).FullName, FileName), passwordHash);

    public async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var file = Path.Combine(dataDirectory, FileName);
        if (DiskPath.Exists(file))
        {
            var hash = ByteString.CopyFrom(await File.ReadAllBytesAsync(file, cancellation));
            await log.CatchUpAsync(Consistency.Linearizable, cancellation);
            foreach (var change in view.Stored.IsEnabled ? [] : ChangesOf(view.Stored, hash))
            {
                (await log.ExecuteAsync(CommandBytes.Of(new Machine.Wire.Operation { Auth = change }), cancellation)).EnsureSuccess();
            }

            DiskNames.Delete(file);
        }

        return view.Stored.IsEnabled ? NextRun.WhenWoken : NextRun.After(PollInterval);
    }

    /// <summary>An open cluster's backup can have a root that anyone has added. A user without a password cannot get one.</summary>
    private static IEnumerable<ChangeAuth> ChangesOf(AuthState state, ByteString hash)
    {
        var root = state.Users.GetValueOrDefault(AuthState.Root);
        if (root is { PasswordHash.IsEmpty: true })
        {
            yield return new() { Kind = Kind.DeleteUser, User = AuthState.Root };
        }

        if (!state.Roles.ContainsKey(MetricsRole))
        {
            var permission = AuthTranslation.ToWire(new(KeyAccess.Read, NamedPermissions.Named(NamedPermissions.Metrics)));
            yield return new() { Kind = Kind.AddRole, Role = MetricsRole };
            yield return new() { Kind = Kind.GrantPermission, Role = MetricsRole, Permission = permission };
        }

        var kind = root is { PasswordHash.IsEmpty: false } ? Kind.ChangePassword : Kind.AddUser;
        yield return new() { Kind = kind, User = AuthState.Root, PasswordHash = hash };
        yield return new() { Kind = Kind.GrantRole, User = AuthState.Root, Role = AuthState.Root };
        yield return new() { Kind = Kind.Enable, TokenKey = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(AuthRules.TokenKeyBytes)) };
    }
}
