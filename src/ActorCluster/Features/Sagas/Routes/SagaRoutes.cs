using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Client.Messages.SagaMessages;
using static ActorCluster.Routing.AccessRule;
using static ActorCluster.Routing.RouteShapes;

namespace ActorCluster.Sagas.Routes;

/// <summary>The routes of sagas.</summary>
internal static class SagaRoutes
{
    private static readonly QueryParameter Wait = new("wait", typeof(string)) { Description = "Waits for the saga's end: 30s, up to 10m" };
    private static readonly QueryParameter Version = new("version", typeof(long));
    private static readonly QueryParameter OfAction =
        new("action", typeof(bool)) { Description = "true: refuse if the saga is being undone by now" };

    public static void Declare(HttpRoutes<SagasApi> web)
    {
        web.Route("POST", "/v1/sagas", api => api.StartAsync, Request(CheckSagaStartAsync) with { MayWait = true, AnswersAtStop = true },
            Audited.No,
            new("startSaga", "Starts a saga; with wait, returns all of it", typeof(Either<Saga, SagaStarted>), typeof(StartSagaBody))
            {
                Query = [Wait],
                Headers = [new("Idempotency-Key", typeof(string)) { Description = "Without an id, the same key is the same saga" }],
                Statuses = [201],
            });
        web.Route("GET", "/v1/sagas", api => api.ListAsync, Request(CheckSagaList), Audited.No,
            new("listSagas", "Lists sagas, the newest first", typeof(SagaPage))
            {
                Query =
                [
                    QueryParameter.OneOf("status", "running", "compensating", "completed", "compensated", "stuck"),
                    "definition", "prefix", "parent", "since", "until",
                    QueryParameter.OneOf("waiting", "start", "limit", "timer", "signal", "event", "child", "person"),
                    "after", Version, new("limit", typeof(int)),
                ],
                IsRead = true,
            });
        web.Route("GET", "/v1/sagas/{id}", api => api.ShowAsync, OfSaga(KeyAccess.Read) with { MayWait = true, AnswersAtStop = true },
            Audited.No,
            new("getSaga", "Shows a saga", typeof(Saga)) { Query = [Wait], IsRead = true });
        web.Route("DELETE", "/v1/sagas/{id}", api => api.DeleteAsync, Root, Audited.As("saga.delete"),
            new("deleteSaga", "Deletes a saga that has ended", typeof(SagaMoved)));
        web.Route("POST", "/v1/sagas/{id}/retry", api => api.RetryAsync, OfSaga(KeyAccess.Write), Audited.As("saga.retry"),
            new("retrySaga", "Makes the next attempt now", typeof(SagaMoved)) { Query = ["undone"], CanBeUnchanged = true });
        web.Route("POST", "/v1/sagas/{id}/skip", api => api.SkipAsync, OfSaga(KeyAccess.Write), Audited.As("saga.skip"),
            new("skipSagaStep", "Skips a step; the body is its output", typeof(SagaMoved), typeof(JsonElement))
            {
                CanBeUnchanged = true,
                Query = [QueryParameter.Required("step"), OfAction],
                IsBodyOptional = true,
            });
        web.Route("POST", "/v1/sagas/{id}/cancel", api => api.CancelAsync, OfSaga(KeyAccess.Write), Audited.As("saga.cancel"),
            new("cancelSaga", "Undoes a saga", typeof(SagaMoved)) { Query = ["reason"], CanBeUnchanged = true });
        web.Route("POST", "/v1/sagas/{id}/signal", api => api.SignalAsync, OfSaga(KeyAccess.Write), Audited.No,
            new("signalSaga", "Sends a signal; the body is its data", typeof(SagaMoved), typeof(JsonElement))
            {
                CanBeUnchanged = true,
                Query = [QueryParameter.Required("name")],
                IsBodyOptional = true,
            });
        web.Route("POST", "/v1/sagas/{id}/mend", api => api.MendAsync, Root, Audited.As("saga.mend"),
            new("mendSaga", "Replaces the input or the URL of a step", typeof(SagaMoved), typeof(MendSagaBody)));
        web.Route("GET", "/v1/schemas/saga.json", _ => SagasApi.SchemaAsync, Anyone, Audited.No,
            new("getSagaSchema", "The schema of definitions", typeof(JsonElement)) { MediaType = "application/schema+json" });
    }

    /// <summary>By the definition of the saga <c>{id}</c>. A missing one may get any definition before the route runs.</summary>
    private static AccessRule OfSaga(KeyAccess access) => Request(async ValueTask (caller, context) =>
    {
        var found = await caller.AskAsync(new Core.Sagas.SagaQuery(context.RouteValue("id"))) as Core.Sagas.SagaQueryResult;
        if (found is null && !caller.Grants.Allow(access, SagasOf(null)))
        {
            throw AccessRefusedException.NotFound($"there is no saga '{context.RouteValue("id")}'");
        }

        caller.Require(access, SagasOf(found?.Saga.Definition));
    });

    private static void CheckSagaList(Caller caller, HttpContext context) =>
        caller.Require(KeyAccess.Read, SagasOf(context.Request.Query["definition"].ToString()));

    /// <summary>Steps act in the cluster's name, so only root may say more than which known definition gets which input.</summary>
    private static async ValueTask CheckSagaStartAsync(Caller caller, HttpContext context)
    {
        var body = await PeekAsync(context, JsonBodies.ReadAsync);
        if (JsonBodies.Optional(body, "definition") is { ValueKind: JsonValueKind.String } && JsonBodies.Optional(body, "like") is null)
        {
            var access = context.Request.Query.ContainsKey("wait") ? KeyAccess.ReadWrite : KeyAccess.Write;
            caller.Require(access, SagasOf(JsonBodies.Text(body, "definition")));
        }
        else
        {
            caller.RequireRoot();
        }
    }
}
