using ActorCluster.Client.Wire;
using ActorCluster.Core.Spaces;
using ActorCluster.Grpc;
using ActorCluster.Grpc.DurableTask;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Spaces;

/// <summary>What a request's path and headers say about its space.</summary>
internal static class SpaceSelection
{
    private const string GatewayHeader = $"Grpc-Metadata-{SpaceHeader.Name}";

    /// <summary>Answered alike in every space.</summary>
    private static readonly string[] OfCluster =
    [
        "/etcdserverpb.Auth/", "/etcdserverpb.Cluster/", "/grpc.health.", "/v1/spaces", "/v1/members/", "/v1/breakers", "/livez",
        "/version", "/openapi", "/ui/files/", "/ui/api/login", "/ui/api/breakers/",
    ];

    /// <summary>Data that is in no space. A request that names one expects an isolation that it would not get.</summary>
    private static readonly string[] BesideSpaces = ["/v1/registers", "/v1/shared"];

    /// <summary>
    /// Probes of a node and upkeep of the cluster. They concern a space only if they name it: a user's default space would silently narrow
    /// them, for example a backup to that one space.
    /// </summary>
    private static readonly string[] OfNode =
    [
        "/readyz", "/health", "/status", "/metrics", "/ui/api/overview", "/v1/time/", "/etcdserverpb.Maintenance/Snapshot",
        "/etcdserverpb.Maintenance/Status", "/etcdserverpb.Maintenance/Alarm", "/etcdserverpb.Maintenance/Defragment",
        "/etcdserverpb.Maintenance/MoveLeader",
    ];

    /// <summary>The space in the request's header; null if it has none.</summary>
    /// <exception cref="FormatException">It names two.</exception>
    public static string? NamedBy(HttpRequest request)
    {
        var (own, ofGateway) = (request.Headers[SpaceHeader.Name], request.Headers[GatewayHeader]);
        if (ofGateway.Count == 0 && (own.Count == 0 || (own is [{ Length: > 0 } only] && !only.Contains(','))))
        {
            return own.Count == 0 ? null : own[0];
        }

        var names = $"{own},{ofGateway}".Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Distinct();
        return names.ToList() switch
        {
            [] => throw new FormatException($"the header {SpaceHeader.Name} is empty: name a space, or '{Space.Default}'"),
            [var name] => name,
            var all => throw Spanning(all[0], all[1]),
        };
    }

    /// <summary>The task hub of a Durable Task call, as a space would be named; null for any other request.</summary>
    public static string? TaskHubOf(HttpRequest request) =>
        request.Path.Value is { } path
        && (path.StartsWith(ResponseEndpoint.Service, StringComparison.Ordinal) || path == WorkersService.ReportPath)
        && request.Headers["taskhub"] is [{ Length: > 0 } hub]
            ? hub.ToLowerInvariant()
            : null;

    public static FormatException Spanning(string first, string second) =>
        new($"one request cannot span spaces '{PlainText.OneLine(first)}' and '{PlainText.OneLine(second)}'");

    /// <summary>Whether the space answers a request, and not the node itself.</summary>
    /// <param name="path">The request's path.</param>
    /// <param name="named">The space in its header; null if it has none.</param>
    /// <exception cref="FormatException">The request cannot be meant as it is.</exception>
    public static bool IsForSpace(string path, string? named)
    {
        if (path is ['/', 'v', '3', ..] && path.Split('/', 3) is [_, _, var rest] && GatewayRoutes.All.TryGetValue(rest, out var route))
        {
            path = route.Method;
        }

        if (named is not null && path is "/etcdserverpb.Auth/RoleGrantPermission" or "/etcdserverpb.Auth/RoleRevokePermission")
        {
            throw new FormatException($"roles belong to the whole cluster: select no space, and begin the key with +spaces/{named}/");
        }

        if (named is not null && Has(BesideSpaces, path))
        {
            throw new FormatException($"registers and shared data belong to the whole cluster, not to space '{named}': select no space");
        }

        return path is not ("/" or "/ui" or "/ui/") && !Has(OfCluster, path) && !Has(BesideSpaces, path)
            && (named is not null || !Has(OfNode, path));
    }

    private static bool Has(string[] prefixes, string path)
    {
        foreach (var prefix in prefixes)
        {
            if (path.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }
}
