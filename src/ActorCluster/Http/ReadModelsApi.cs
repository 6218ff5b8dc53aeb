using ActorCluster.Client;
using ActorCluster.ReadModels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Http;

/// <summary><c>/v1/read-models</c>: the read models of all members.</summary>
internal sealed class ReadModelsApi(ClusterNode node)
{
    public void Map(IEndpointRouteBuilder web)
    {
        var queries = new QueryApi(node);
        web.MapGet("/v1/query", queries.GetAsync);
        web.MapPost("/v1/query", queries.PostAsync);
        web.MapGet("/v1/read-models", context => AnswerAsync(context, ModelMove.None));
        web.MapGet("/v1/read-models/{name}", context => AnswerAsync(context, ModelMove.None));
        web.MapPost("/v1/read-models/{name}/pause", context => AnswerAsync(context, ModelMove.Pause));
        web.MapPost("/v1/read-models/{name}/resume", context => AnswerAsync(context, ModelMove.Resume));
        web.MapPost("/v1/read-models/{name}/skip", context => AnswerAsync(context, ModelMove.Skip));
        web.MapPost("/v1/read-models/{name}/rebuild", context => AnswerAsync(context, RebuildOf(context), "force"));
    }

    private static ModelMove RebuildOf(HttpContext context) => context.Request.Query["force"].ToString().ToLowerInvariant() switch
    {
        "true" => ModelMove.RebuildFromRest,
        "" or "false" => ModelMove.Rebuild,
        _ => throw new BadRequestException("the query parameter force must be true or false"),
    };

    /// <summary>Causes can quote data, and a prefix is a part of keys.</summary>
    private static ReadModelReport WithoutDetails(ReadModelReport report) => report with
    {
        From = report.Source == "topic" ? report.From : "",
        Declaration = "",
        LastSkipped = null,
        Problem = report.Problem is null ? null : "only root may see the cause",
    };

    private async Task AnswerAsync(HttpContext context, ModelMove move, params string[] parameters)
    {
        QueryParameters.AllowOnly(context, parameters);
        try
        {
            // The server leaves an escaped slash as it came.
            var name = (context.Request.RouteValues["name"] as string)?.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
            var all = await node.QueryService.Controls.AskAsync(move, name, context.RequestAborted);
            await HttpReplies.WriteAsync(
                context, node.Gate.HidesDetails(context) ? all with { ReadModels = [.. all.ReadModels.Select(WithoutDetails)] } : all);
        }
        catch (ActorClusterException refusal)
        {
            var status = refusal.Code switch
            {
                ErrorCodes.NotFound => StatusCodes.Status404NotFound,
                ErrorCodes.Conflict => StatusCodes.Status409Conflict,
                _ => StatusCodes.Status503ServiceUnavailable,
            };
            await HttpReplies.FailAsync(context, status, refusal.Code, refusal.Message);
        }
    }
}
