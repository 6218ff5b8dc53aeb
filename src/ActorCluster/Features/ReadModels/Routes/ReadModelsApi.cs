using ActorCluster.Access;
using ActorCluster.Client;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.ReadModels.Controls;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Routing.AccessRule;
using static ActorCluster.Routing.RouteShapes;

namespace ActorCluster.ReadModels.Routes;

/// <summary><c>/v1/read-models</c>: the read models of all members.</summary>
internal sealed class ReadModelsApi(ReadModelControls controls, AccessGate gate)
{
    private static readonly QueryParameter Format = QueryParameter.OneOf("format", "json", "csv");

    private static readonly QueryParameter AcceptIncomplete = new(QueryApi.AcceptIncomplete, typeof(bool))
    {
        Description = "true: a result that lacks skipped events or rows beyond the node's limit is no error",
    };

    public static void Declare(HttpRoutes<ReadModelsApi> web, HttpRoutes<QueryApi> queries)
    {
        queries.Route("GET", "/v1/query", api => api.GetAsync, Request(CheckQuery), Audited.No,
            new("query", "Runs one SELECT", typeof(QueryApi.QueryReply))
            {
                Query = [QueryParameter.Required("sql"), new("maxRows", typeof(int)), Format, AcceptIncomplete],
                AlsoAs = "text/csv",
                IsRead = true,
            });
        queries.Route("POST", "/v1/query", api => api.PostAsync, Request(CheckQuery), Audited.No,
            new("queryWithParameters", "Runs one SELECT with parameters", typeof(QueryApi.QueryReply), typeof(QueryBody))
            {
                Query = [Format, AcceptIncomplete],
                AlsoAs = "text/csv",
                IsRead = true,
            });
        web.Route("GET", "/v1/read-models", api => context => api.AnswerAsync(context, ModelMove.None), Local(AnyUser), Audited.No,
            new("listReadModels", "Shows the read models of all members", typeof(Client.ReadModelReports)));
        web.Route("GET", "/v1/read-models/{name}", api => context => api.AnswerAsync(context, ModelMove.None), Local(AnyUser), Audited.No,
            new("getReadModel", "Shows a read model at all members", typeof(Client.ReadModelReports)));
        web.Route("POST", "/v1/read-models/{name}/pause", api => context => api.AnswerAsync(context, ModelMove.Pause), Root,
            Audited.BesideLog("read-model.pause"),
            new("pauseReadModel", "Pauses a read model", typeof(Client.ReadModelReports)) { CanBeUnchanged = true });
        web.Route("POST", "/v1/read-models/{name}/resume", api => context => api.AnswerAsync(context, ModelMove.Resume), Root,
            Audited.BesideLog("read-model.resume"),
            new("resumeReadModel", "Resumes a read model", typeof(Client.ReadModelReports)) { CanBeUnchanged = true });
        web.Route("POST", "/v1/read-models/{name}/skip", api => context => api.AnswerAsync(context, ModelMove.Skip), Root,
            Audited.BesideLog("read-model.skip"),
            new("skipReadModelEvent", "Skips the event at which it has failed", typeof(Client.ReadModelReports)));
        web.Route("POST", "/v1/read-models/{name}/rebuild", api => context => api.AnswerAsync(context, RebuildOf(context), "force"), Root,
            Audited.BesideLog("read-model.rebuild"),
            new("rebuildReadModel", "Builds new tables", typeof(Client.ReadModelReports)) { Query = [new("force", typeof(bool))] });
    }

    private static ModelMove RebuildOf(HttpContext context) => context.Request.Query["force"].ToString().ToLowerInvariant() switch
    {
        "true" => ModelMove.RebuildFromRest,
        "" or "false" => ModelMove.Rebuild,
        _ => throw new BadRequestException("the query parameter force must be true or false"),
    };

    private static bool IsShownTo(Viewer viewer, ReadModelReport report) => viewer.Monitors || viewer.MayRead("+queries")
        || report.Tables.Any(table => viewer.MayRead($"+queries/{table.ToLowerInvariant()}"));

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
            var unchanged = await FindUnchangedAsync(move, name, context.RequestAborted);
            var all = await controls.AskAsync(move, name, context.RequestAborted);
            var viewer = new Viewer(gate.GrantsOf(context));
            all = all with { ReadModels = [.. all.ReadModels.Where(report => IsShownTo(viewer, report))] };
            var shown = gate.HidesDetails(context) ? all with { ReadModels = [.. all.ReadModels.Select(WithoutDetails)] } : all;
            await Changes.WriteAsync(context, shown, unchanged);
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

    private async Task<string?> FindUnchangedAsync(ModelMove move, string? name, CancellationToken cancellation)
    {
        if (move is not (ModelMove.Pause or ModelMove.Resume))
        {
            return null;
        }

        var isPaused = move == ModelMove.Pause;
        var before = await controls.AskAsync(ModelMove.None, name, cancellation);
        var wasSo = before.Unreachable is [] && before.ReadModels.All(model => model.State == "paused" == isPaused);
        return wasSo ? Changes.OfPause("the read model", isPaused) : null;
    }

    /// <summary>The query itself checks the permissions for single tables.</summary>
    private static void CheckQuery(Caller caller, HttpContext context)
    {
        if (!caller.Grants.AllowReadingAny(AllUnder("+queries/")))
        {
            caller.Require(KeyAccess.Read, Named("+queries"));
        }
    }
}
