using System.Security.Cryptography;
using ActorCluster.Access;
using ActorCluster.Auth.Wire;
using ActorCluster.Client.Tls;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.Settings;
using ActorCluster.Tls;
using Google.Protobuf;
using Grpc.Core;
using static ActorCluster.Auth.Wire.ChangeAuth.Types;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Auth;

/// <summary>etcd's Auth service. Its callers have been admitted before, like those of every other service.</summary>
internal sealed class AuthService(
    IReplica replica, AuthView view, AccessGate gate, ResponseHeaders headers, NodeSettings settings, IRevocations revocations)
    : Auth.Wire.Auth.AuthBase
{
    private static readonly KeyPermission Everything = new(KeyAccess.ReadWrite, KeyRange.From(default));

    private readonly SemaphoreSlim _mutex = new(1);

    public static void Declare(GrpcRoutes<AuthService> auth)
    {
        var ownUser = Call<AuthUserGetRequest>((caller, user) =>
            caller.RequireRoot(unless: caller.Login.Provider is null && user.Name == caller.Login.User));
        var ownRole = Call<AuthRoleGetRequest>((caller, role) => caller.RequireRoot(unless: caller.HasRole(role.Role)));
        auth.Method(nameof(AuthEnable), Root, Audited.As("auth.enable"), "auth/enable");
        auth.Method(nameof(AuthDisable), Root, Audited.As("auth.disable"), "auth/disable");
        auth.Method(nameof(AuthStatus), AnyUser, Audited.No, "auth/status");
        auth.Method(nameof(Authenticate), Anyone, Audited.No, "auth/authenticate");
        auth.Method(nameof(UserAdd), Root, Audited.As("user.add"), "auth/user/add");
        auth.Method(nameof(UserGet), ownUser, Audited.No, "auth/user/get");
        auth.Method(nameof(UserList), Root, Audited.No, "auth/user/list");
        auth.Method(nameof(UserDelete), Root, Audited.As("user.delete"), "auth/user/delete");
        auth.Method(nameof(UserChangePassword), Root, Audited.As("user.change-password"), "auth/user/changepw");
        auth.Method(nameof(UserGrantRole), Root, Audited.As("user.grant-role"), "auth/user/grant");
        auth.Method(nameof(UserRevokeRole), Root, Audited.As("user.revoke-role"), "auth/user/revoke");
        auth.Method(nameof(RoleAdd), Root, Audited.As("role.add"), "auth/role/add");
        auth.Method(nameof(RoleGet), ownRole, Audited.No, "auth/role/get");
        auth.Method(nameof(RoleList), Root, Audited.No, "auth/role/list");
        auth.Method(nameof(RoleDelete), Root, Audited.As("role.delete"), "auth/role/delete");
        var permissions = auth with { Scope = RouteScope.RolePermissions };
        permissions.Method(nameof(RoleGrantPermission), Root, Audited.As("role.grant-permission"), "auth/role/grant");
        permissions.Method(nameof(RoleRevokePermission), Root, Audited.As("role.revoke-permission"), "auth/role/revoke");
    }

    public override async Task<AuthEnableResponse> AuthEnable(AuthEnableRequest request, ServerCallContext context)
    {
        var key = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(AuthRules.TokenKeyBytes));
        var change = new ChangeAuth { Kind = Kind.Enable, TokenKey = key };
        await ChangeKeepingRootAsync(change, context);

        // An open node does not ask the leader. The second entry changes nothing, and tells the followers that the first is committed.
        return new() { Header = await RevokeAsync(ChangeAsync(change, context), context) };
    }

    public override async Task<AuthDisableResponse> AuthDisable(AuthDisableRequest request, ServerCallContext context)
    {
        if (settings.RequiresLogins)
        {
            throw new GrpcException(GrpcStatusCode.FailedPrecondition, settings.MustBeSecure
                ? "this node must be secure: restart the nodes with actorcluster.insecure = on first"
                : "single sign-on requires logins: restart the nodes without actorcluster.auth.oidc first");
        }

        return view.Current.HasDefaultSpaces
            ? throw WithoutLogins("take the users' default spaces away first")
            : new() { Header = await ChangeAsync(new() { Kind = Kind.Disable }, context) };
    }

    public override async Task<AuthStatusResponse> AuthStatus(AuthStatusRequest request, ServerCallContext context)
    {
        var (state, header) = await ReadAsync(context);
        return new() { Header = header, Enabled = state.IsEnabled, AuthRevision = (ulong)state.Revision };
    }

    public override async Task<AuthenticateResponse> Authenticate(AuthenticateRequest request, ServerCallContext context)
    {
        var (state, header) = await ReadAsync(context);
        if (!state.IsEnabled)
        {
            throw new GrpcException(GrpcStatusCode.FailedPrecondition, "etcdserver: authentication is not enabled");
        }

        return new() { Header = header, Token = await gate.LogInAsync(context.GetHttpContext(), request.Name, request.Password) };
    }

    public override async Task<AuthUserAddResponse> UserAdd(AuthUserAddRequest request, ServerCallContext context)
    {
        if (gate.Logins.Provider is not null && request.Name.StartsWith(ProviderIdentity.Prefix, StringComparison.Ordinal))
        {
            throw new GrpcException(
                GrpcStatusCode.InvalidArgument,
                $"names beginning with '{ProviderIdentity.Prefix}' get their roles from auth.oidc.mappings");
        }

        var hash = request.Options is { NoPassword: true }
            ? ByteString.Empty
            : await HashAsync(request.Password, request.HashedPassword, context);
        var change = new ChangeAuth { Kind = Kind.AddUser, User = request.Name, PasswordHash = hash };
        return new() { Header = await ChangeAsync(change, context) };
    }

    public override async Task<AuthUserGetResponse> UserGet(AuthUserGetRequest request, ServerCallContext context)
    {
        var (state, header) = await ReadAsync(context);
        return state.Users.TryGetValue(request.Name, out var user)
            ? new() { Header = header, Roles = { user.Roles } }
            : throw GrpcErrors.Of(Failures.Of(AuthRules.UserNotFound));
    }

    public override async Task<AuthUserListResponse> UserList(AuthUserListRequest request, ServerCallContext context)
    {
        var (state, header) = await ReadAsync(context);
        return new() { Header = header, Users = { state.Users.Keys } };
    }

    public override async Task<AuthUserDeleteResponse> UserDelete(AuthUserDeleteRequest request, ServerCallContext context)
    {
        var change = new ChangeAuth { Kind = Kind.DeleteUser, User = request.Name };
        return new() { Header = await RevokeAsync(ChangeKeepingRootAsync(change, context), context) };
    }

    public override async Task<AuthUserChangePasswordResponse> UserChangePassword(
        AuthUserChangePasswordRequest request, ServerCallContext context)
    {
        if ((await ReadAsync(context)).State.Users.TryGetValue(request.Name, out var user) && user.PasswordHash.IsEmpty)
        {
            throw new GrpcException(
                GrpcStatusCode.FailedPrecondition, "the user was added without a password: delete the user, and add it again with one");
        }

        var hash = await HashAsync(request.Password, request.HashedPassword, context);
        var change = new ChangeAuth { Kind = Kind.ChangePassword, User = request.Name, PasswordHash = hash };
        return new() { Header = await RevokeAsync(ChangeAsync(change, context), context) };
    }

    public override async Task<AuthUserGrantRoleResponse> UserGrantRole(AuthUserGrantRoleRequest request, ServerCallContext context) =>
        Core.Spaces.SpaceRoles.NamesDefaultSpace(request.Role) && !(await ReadAsync(context)).State.IsEnabled
            ? throw WithoutLogins("turn it on first")
            : new() { Header = await ChangeAsync(new() { Kind = Kind.GrantRole, User = request.User, Role = request.Role }, context) };

    public override async Task<AuthUserRevokeRoleResponse> UserRevokeRole(AuthUserRevokeRoleRequest request, ServerCallContext context)
    {
        var change = new ChangeAuth { Kind = Kind.RevokeRole, User = request.Name, Role = request.Role };
        var changing = request.Role == AuthState.Root ? ChangeKeepingRootAsync(change, context) : ChangeAsync(change, context);
        return new() { Header = await RevokeAsync(changing, context) };
    }

    public override async Task<AuthRoleAddResponse> RoleAdd(AuthRoleAddRequest request, ServerCallContext context) =>
        new() { Header = await ChangeAsync(new() { Kind = Kind.AddRole, Role = request.Name }, context) };

    public override async Task<AuthRoleGetResponse> RoleGet(AuthRoleGetRequest request, ServerCallContext context)
    {
        var (state, header) = await ReadAsync(context);
        return state.Roles.TryGetValue(request.Role, out var held)
            ? new() { Header = header, Perm = { (request.Role == AuthState.Root ? [Everything] : held).Select(AuthTranslation.ToWire) } }
            : throw GrpcErrors.Of(Failures.Of(AuthRules.RoleNotFound));
    }

    public override async Task<AuthRoleListResponse> RoleList(AuthRoleListRequest request, ServerCallContext context)
    {
        var (state, header) = await ReadAsync(context);
        return new() { Header = header, Roles = { state.Roles.Keys } };
    }

    public override async Task<AuthRoleDeleteResponse> RoleDelete(AuthRoleDeleteRequest request, ServerCallContext context) =>
        new() { Header = await RevokeAsync(ChangeAsync(new() { Kind = Kind.DeleteRole, Role = request.Role }, context), context) };

    public override async Task<AuthRoleGrantPermissionResponse> RoleGrantPermission(
        AuthRoleGrantPermissionRequest request, ServerCallContext context)
    {
        var permission = request.Perm ?? throw new GrpcException(GrpcStatusCode.InvalidArgument, "etcdserver: permission not given");
        var change = new ChangeAuth { Kind = Kind.GrantPermission, Role = request.Name, Permission = permission };
        var before = Held();
        var header = await ChangeAsync(change, context);

        // A grant replaces the role's permission for the same keys, which may have allowed more.
        var hasReplaced = before.Except(Held()).Any();
        return new() { Header = hasReplaced ? await RevokeAsync(Task.FromResult(header), context) : header };

        IEnumerable<KeyPermission> Held() => view.Current.State.Roles.TryGetValue(request.Name, out var held) ? held : [];
    }

    public override async Task<AuthRoleRevokePermissionResponse> RoleRevokePermission(
        AuthRoleRevokePermissionRequest request, ServerCallContext context)
    {
        var permission = new Permission { Key = request.Key, RangeEnd = request.RangeEnd };
        var change = new ChangeAuth { Kind = Kind.RevokePermission, Role = request.Role, Permission = permission };
        return new() { Header = await RevokeAsync(ChangeAsync(change, context), context) };
    }

    private static GrpcException WithoutLogins(string remedy) => new(
        GrpcStatusCode.FailedPrecondition,
        $"while authentication is off, etcd's clients name no user, and would not reach their default space: {remedy}");

    private async Task<ByteString> HashAsync(string password, string hashed, ServerCallContext context) =>
        ByteString.CopyFrom(await gate.Passwords.HashAsync(password, hashed, context.CancellationToken));

    private async Task<ResponseHeader> ChangeAsync(ChangeAuth change, ServerCallContext context) =>
        headers.Of(
            (await replica.ExecuteAsync(CommandBytes.Of(new Operation { Auth = change }), context.CancellationToken)).EnsureSuccess());

    /// <summary>Completes a change that takes access away.</summary>
    private async Task<ResponseHeader> RevokeAsync(Task<ResponseHeader> changing, ServerCallContext context)
    {
        var header = await changing;
        return view.Current.State.IsEnabled && await revocations.SpreadAsync(context.CancellationToken) is { } gap
            ? throw new GrpcException(GrpcStatusCode.FailedPrecondition, gap)
            : header;
    }

    private async Task<(AuthState State, ResponseHeader Header)> ReadAsync(ServerCallContext context)
    {
        var answer = await replica.CatchUpAsync(Consistency.Linearizable, context.CancellationToken);
        return (view.Current.State, headers.Of(answer));
    }

    /// <summary>The rules keep only the user root, who may have no password. Each check must see the change before it.</summary>
    private async Task<ResponseHeader> ChangeKeepingRootAsync(ChangeAuth change, ServerCallContext context)
    {
        await ReadAsync(context); // Without a majority all callers fail here together, and not one after the other.
        await _mutex.WaitAsync(context.CancellationToken);
        try
        {
            var (state, _) = await ReadAsync(context);
            if (change.Kind == Kind.Enable || (state.IsEnabled && change.User != AuthState.Root
                && state.Users.TryGetValue(change.User, out var leaving) && leaving.Roles.Contains(AuthState.Root)))
            {
                RequireLoginOfRoot(state.Users.Where(each => each.Key != change.User).Select(each => each.Value));
            }

            // A caller who gives up must not release the mutex.
            var answer = await replica.ExecuteAsync(CommandBytes.Of(new Operation { Auth = change }), CancellationToken.None);
            return headers.Of(answer.EnsureSuccess());
        }
        finally
        {
            _mutex.Release();
        }
    }

    private void RequireLoginOfRoot(IEnumerable<AuthUser> users)
    {
        var roots = users.Where(user => user.Roles.Contains(AuthState.Root)).ToList();
        if (roots.Count > 0 && roots.All(root => root.PasswordHash.IsEmpty)
            && settings.Tls.Clients is null or { Certificates: ClientCertificates.None })
        {
            throw new GrpcException(
                GrpcStatusCode.FailedPrecondition,
                "no user with the role root could log in: none has a password, and this node asks for no client certificates");
        }
    }
}
