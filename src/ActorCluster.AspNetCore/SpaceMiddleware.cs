using ActorCluster.Client;
using ActorCluster.Client.Values;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

// The namespace of AddActorCluster and AddActorClusterClient.
namespace ActorCluster.Hosting;

/// <summary>Runs web requests in their tenants' spaces.</summary>
public static class SpaceMiddleware
{
    /// <summary>
    /// Runs the rest of each request in a <see cref="SpaceScope"/>. The response is 400 if the name is invalid, or if a request without
    /// a space reaches code that requires one: see <see cref="ActorClusterSpaceServices.RequireSpaceScope"/>.
    /// </summary>
    /// <param name="app">The pipeline, after authentication.</param>
    /// <param name="spaceOf">Returns a space that the request's user may use; null for none.</param>
    public static IApplicationBuilder UseSpaces(this IApplicationBuilder app, Func<HttpContext, string?> spaceOf)
    {
        ArgumentNullException.ThrowIfNull(spaceOf);
        return app.Use((context, next) => RunAsync(spaceOf(context), context, next));
    }

    /// <inheritdoc cref="UseSpaces(IApplicationBuilder, Func{HttpContext, string})"/>
    public static IApplicationBuilder UseSpaces(this IApplicationBuilder app, Func<HttpContext, Task<string?>> spaceOf)
    {
        ArgumentNullException.ThrowIfNull(spaceOf);
        return app.Use(async (context, next) => await RunAsync(await spaceOf(context), context, next));
    }

    private static async Task RunAsync(string? space, HttpContext context, RequestDelegate next)
    {
        if (space is not null && !SpaceScope.IsName(space))
        {
            await RefuseAsync(context, "The tenant's name is invalid.");
            return;
        }

        using var scope = space is null ? SpaceScope.Activate(null) : SpaceScope.Enter(space);
        try
        {
            await next(context);
        }
        catch (Exception cause) when (space is null && cause.GetBaseException() is MissingScopeException && !context.Response.HasStarted)
        {
            await RefuseAsync(context, "The request names no tenant.");
        }
    }

    private static Task RefuseAsync(HttpContext context, string reason) =>
        Results.Problem(reason, statusCode: StatusCodes.Status400BadRequest).ExecuteAsync(context);
}
