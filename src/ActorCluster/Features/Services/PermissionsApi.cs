using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Services;

/// <summary>Tells an instance which permissions its user lacks, without using them. It wakes no space, and records no denial.</summary>
/// <param name="log">The default space's log.</param>
internal sealed class PermissionsApi(ServiceLog log)
{
    public static void Declare(HttpRoutes<PermissionsApi> web) => web.Strict(
        "POST", PermissionCheck.Path, api => api.CheckAsync, AccessRule.AnyUser, Audited.No,
        new("checkPermissions", "Shows which of some permissions the caller lacks", typeof(MissingPermissions), typeof(PermissionCheck)));

    private static Need Parse(RequiredPermission? permission)
    {
        if (permission is not { Name.Length: > 0 })
        {
            throw new BadRequestException("a permission needs a name");
        }

        var access = permission.Access switch
        {
            "read" => KeyAccess.Read,
            "write" => KeyAccess.Write,
            "readwrite" => KeyAccess.ReadWrite,
            _ => throw new BadRequestException("a permission's access must be read, write or readwrite"),
        };
        var name = permission.Name;
        var keys = name.EndsWith('*') ? NamedPermissions.AllUnder(name[..^1]) : NamedPermissions.Named(name);
        try
        {
            return new(permission, access, keys, permission.Spaces is null ? null : new SpacePattern(permission.Spaces));
        }
        catch (ArgumentException)
        {
            throw new BadRequestException("a permission's spaces must be a pattern, such as 'acme' or 'tenant-*,demo'");
        }
    }

    /// <summary>One space of a pattern is enough, because a single tenant's fault must not stop a deployment.</summary>
    private static bool IsMet(Need need, Caller caller, string ownSpace, List<string> usable)
    {
        if (need.Spaces is null)
        {
            return usable.Contains(ownSpace) && IsAllowedIn(ownSpace);
        }

        var matching = usable.FindAll(need.Spaces.Matches);
        var awaitsFirstTenant = matching.Count == 0 || (matching is [Space.Default] && caller.Grants.NamesSpaces);
        return awaitsFirstTenant || matching.Exists(IsAllowedIn);

        bool IsAllowedIn(string space) => caller.GrantsIn(space).Allow(need.Access, need.Keys);
    }

    private async Task CheckAsync(HttpContext context)
    {
        var check = await context.BodyAsync<PermissionCheck>();
        if (check.Permissions is not { Length: <= PermissionCheck.MaxPermissions })
        {
            throw new BadRequestException($"a check needs a list of at most {PermissionCheck.MaxPermissions} permissions");
        }

        var needs = check.Permissions.Select(Parse).ToList();
        RequiredPermission[] missing = [];
        if (context.Features.Get<Caller>() is { Grants.IsRoot: false } caller)
        {
            var usable = (await log.ListSpacesAsync(context.RequestAborted)).Union([Space.Default]).Where(caller.MayUse).ToList();
            missing = [.. needs.Where(need => !IsMet(need, caller, check.Space ?? caller.DefaultSpace, usable)).Select(need => need.Asked)];
        }

        await HttpReplies.WriteAsync(context, new MissingPermissions(missing));
    }

    private sealed record Need(RequiredPermission Asked, KeyAccess Access, KeyRange Keys, SpacePattern? Spaces);
}
