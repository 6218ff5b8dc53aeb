using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>
/// Marks a request of the application that hosts the node, which needs no login. It is a feature of the request and not a header, so
/// a request from the network cannot have it.
/// </summary>
internal sealed class OwnCaller
{
    private static readonly OwnCaller Instance = new();

    public static void Mark(HttpContext context) => context.Features.Set(Instance);

    public static bool HasSent(HttpContext context) => context.Features.Get<OwnCaller>() is not null;
}
