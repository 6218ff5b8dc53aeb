using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Page;

/// <summary>The page for browsers, and the routes that it needs beside those under <c>/v1</c>.</summary>
internal static class PageRoutes
{
    /// <summary>Where an application has a route of the same shape, its own answers.</summary>
    private const int AfterOtherRoutes = 1000;

    /// <param name="web">The node's own server, or its path in an application.</param>
    /// <param name="replica">The node.</param>
    /// <param name="ownsRoot">False where "/" is an application's: a route there would hide its fallback or its index.html.</param>
    public static void Map(IEndpointRouteBuilder web, Replica replica, bool ownsRoot)
    {
        if (ownsRoot)
        {
            web.MapGet("/", context => PageFiles.IndexAsync(context, "ui/")).WithOrder(AfterOtherRoutes);
        }

        web.MapGet("/ui", context => PageFiles.IndexAsync(context, "")).WithOrder(AfterOtherRoutes);
        web.MapGet("/ui/files/{file}", context => PageFiles.FileAsync(context)).WithOrder(AfterOtherRoutes);
        var api = new PageApi(replica);
        web.MapPost("/ui/api/login", api.LoginAsync);
        web.MapGet("/ui/api/overview", api.OverviewAsync);
        web.MapGet("/ui/api/topics", api.TopicsAsync);
        web.MapPost("/ui/api/breakers/isolate", context => api.MoveBreakerAsync(context, BreakerMove.Isolate));
        web.MapPost("/ui/api/breakers/reset", context => api.MoveBreakerAsync(context, BreakerMove.Reset));
        web.MapGet("/ui/api/keys", new PageKeys(replica).ReadAsync);
    }
}
