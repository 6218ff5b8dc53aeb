using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;

namespace ActorCluster.Client.Administration;

/// <inheritdoc />
internal sealed class AuthClient(ClusterCalls calls) : IAuthClient
{
    private const string Service = "/etcdserverpb.Auth";
    private const string Root = "root";

    public async Task<AuthenticationStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        var status = await ReadAsync("AuthStatus", new NoFields(), AuthenticationResponse.Parser, cancellationToken).ConfigureAwait(false);
        return new AuthenticationStatus(status.Enabled, status.Revision);
    }

    public async Task EnableAsync(CancellationToken cancellationToken = default)
    {
        if ((await ListUsersAsync(cancellationToken).ConfigureAwait(false)).Contains(Root))
        {
            await GrantRoleAsync(Root, Root, cancellationToken).ConfigureAwait(false);
        }

        await ChangeAsync("AuthEnable", new NoFields(), cancellationToken).ConfigureAwait(false);
    }

    public Task DisableAsync(CancellationToken cancellationToken = default) =>
        ChangeAsync("AuthDisable", new NoFields(), cancellationToken);

    public Task<IReadOnlyList<string>> ListUsersAsync(CancellationToken cancellationToken = default) =>
        NamesAsync("UserList", new NoFields(), cancellationToken);

    public Task AddUserAsync(string user, string? password, CancellationToken cancellationToken = default)
    {
        var request = new UserRequest { Name = user, Password = password ?? "", Options = new() { NoPassword = password is null } };
        return ChangeAsync("UserAdd", request, cancellationToken);
    }

    public Task ChangePasswordAsync(string user, string password, CancellationToken cancellationToken = default) =>
        ChangeAsync("UserChangePassword", new UserRequest { Name = user, Password = password }, cancellationToken);

    public Task DeleteUserAsync(string user, CancellationToken cancellationToken = default) =>
        ChangeAsync("UserDelete", new UserRequest { Name = user }, cancellationToken);

    public Task<IReadOnlyList<string>> GetRolesAsync(string user, CancellationToken cancellationToken = default) =>
        NamesAsync("UserGet", new UserRequest { Name = user }, cancellationToken);

    public Task GrantRoleAsync(string user, string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("UserGrantRole", new UserRoleRequest { User = user, Role = role }, cancellationToken);

    public Task RevokeRoleAsync(string user, string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("UserRevokeRole", new UserRoleRequest { User = user, Role = role }, cancellationToken);

    public Task<IReadOnlyList<string>> ListRolesAsync(CancellationToken cancellationToken = default) =>
        NamesAsync("RoleList", new NoFields(), cancellationToken);

    public Task AddRoleAsync(string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("RoleAdd", new RoleRequest { Name = role }, cancellationToken);

    public Task DeleteRoleAsync(string role, CancellationToken cancellationToken = default) =>
        ChangeAsync("RoleDelete", new RoleRequest { Name = role }, cancellationToken);

    public async Task<IReadOnlyList<RolePermission>> GetPermissionsAsync(string role, CancellationToken cancellationToken = default)
    {
        var request = new RoleRequest { Name = role };
        var held = await ReadAsync("RoleGet", request, PermissionsResponse.Parser, cancellationToken).ConfigureAwait(false);
        return [.. held.Permissions.Select(one => new RolePermission((PermittedAccess)one.Access, one.Key.Memory, one.RangeEnd.Memory))];
    }

    public Task GrantPermissionAsync(string role, RolePermission permission, CancellationToken cancellationToken = default)
    {
        var entry = new PermissionEntry { Access = (int)permission.Access, Key = Copy(permission.Key), RangeEnd = Copy(permission.End) };
        return ChangeAsync("RoleGrantPermission", new RoleRequest { Name = role, Permission = entry }, cancellationToken);
    }

    public Task RevokePermissionAsync(string role, Bytes key, Bytes end = default, CancellationToken cancellationToken = default)
    {
        var request = new RevokePermissionRequest { Role = role, Key = Copy(key), RangeEnd = Copy(end) };
        return ChangeAsync("RoleRevokePermission", request, cancellationToken);
    }

    private static ByteString Copy(Bytes bytes) => ByteString.CopyFrom(bytes.Span);

    private Task<NoFields> ChangeAsync(string method, IMessage request, CancellationToken cancellation) =>
        calls.CallAsync($"{Service}/{method}", request, NoFields.Parser, Repetition.OnlyIfNotDone, cancellation);

    private Task<T> ReadAsync<T>(string method, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : IMessage<T> => calls.CallAsync($"{Service}/{method}", request, parser, Repetition.Read, cancellation);

    private async Task<IReadOnlyList<string>> NamesAsync(string method, IMessage request, CancellationToken cancellation) =>
        [.. (await ReadAsync(method, request, NamesResponse.Parser, cancellation).ConfigureAwait(false)).Names];
}
