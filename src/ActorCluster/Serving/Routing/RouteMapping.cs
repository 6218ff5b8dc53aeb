using ActorCluster.Events;
using ActorCluster.Machine.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Http.Routing;

/// <summary>Declares a route once: its handler, its permission and its entry in the OpenAPI document.</summary>
internal static class RouteMapping
{
    /// <summary>Maps a route that refuses unknown query parameters, as all new routes should.</summary>
    public static void Strict(
        this IEndpointRouteBuilder web, string method, string path, RequestDelegate answer, AccessRule access, RouteDescription about) =>
        web.Route(method, path, answer, access, about with { IsStrict = true });

    public static void Route(
        this IEndpointRouteBuilder web, string method, string path, RequestDelegate answer, AccessRule access, RouteDescription about) =>
        web.MapMethods(path, [method], context => AnswerAsync(context, answer, about)).WithMetadata(about, access);

    private static async Task AnswerAsync(HttpContext context, RequestDelegate answer, RouteDescription about)
    {
        try
        {
            if (about.IsStrict && context.Request.QueryString.HasValue)
            {
                if (about.IsRead)
                {
                    QueryParameters.RefuseReadHeaders(context);
                }

                QueryParameters.AllowOnly(context, [.. about.Query.Select(parameter => parameter.Name)]);
            }

            await answer(context);
        }
        catch (CommandFailedException failed)
        {
            await HttpReplies.FailAsync(context, new Failure { Code = failed.Code, Message = failed.Message });
        }
        catch (EventsRemovedException removed)
        {
            var problem = new Problem(removed.Message, "compacted", StatusCodes.Status410Gone) { FirstOffset = removed.First.Value };
            await HttpReplies.FailAsync(context, problem);
        }
    }
}
