using ActorCluster.Client.Wire;
using ActorCluster.Core.Spaces;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Spaces;

/// <summary>What a request's route and headers say about its space.</summary>
internal static class SpaceSelection
{
    private const string GatewayHeader = $"Grpc-Metadata-{SpaceHeader.Name}";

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
    public static string? TaskHubOf(HttpRequest request, RouteScope scope) =>
        scope == RouteScope.TaskHub && request.Headers["taskhub"] is [{ Length: > 0 } hub] ? hub.ToLowerInvariant() : null;

    public static FormatException Spanning(string first, string second) =>
        new($"one request cannot span spaces '{PlainText.OneLine(first)}' and '{PlainText.OneLine(second)}'");

    /// <summary>Whether the space answers a request, and not the node itself.</summary>
    /// <param name="scope">The scope of the request's route.</param>
    /// <param name="named">The space in its header; null if it has none.</param>
    /// <exception cref="FormatException">The request cannot be meant as it is.</exception>
    public static bool IsForSpace(RouteScope scope, string? named) => scope switch
    {
        RouteScope.Space or RouteScope.TaskHub => true,
        RouteScope.NodeUnlessNamed => named is not null,
        RouteScope.RolePermissions when named is not null =>
            throw new FormatException($"roles belong to the whole cluster: select no space, and begin the key with +spaces/{named}/"),
        RouteScope.BesideSpaces when named is not null =>
            throw new FormatException($"registers and shared data belong to the whole cluster, not to space '{named}': select no space"),
        _ => false,
    };
}
