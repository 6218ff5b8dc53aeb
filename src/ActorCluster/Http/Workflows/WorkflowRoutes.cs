using System.Text.Json;
using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Workflows;
using ActorCluster.Http.Routing;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Http.Workflows;

/// <summary>The routes by which operators see and change workflows.</summary>
internal static class WorkflowRoutes
{
    private const string One = "/v1/workflows/{id}";

    private static readonly AccessRule ReadsAll = RouteChecks.Needs(KeyAccess.Read, "+workflows/*");
    private static readonly AccessRule Reads = OfInstance(KeyAccess.Read);
    private static readonly AccessRule Writes = OfInstance(KeyAccess.Write);
    private static readonly QueryParameter Limit = new("limit", typeof(int));
    private static readonly QueryParameter Recursive = new("recursive", typeof(bool)) { Description = "true: its children too" };

    public static void Map(IEndpointRouteBuilder web, WorkflowsApi api)
    {
        MapReads(web, api);
        web.Strict("POST", "/v1/workflows", api.StartAsync, AccessRule.Request(CheckStartAsync),
            new("startWorkflow", "Starts an instance whose ID is not taken", typeof(WorkflowChangeReply), typeof(StartWorkflowBody))
            {
                Statuses = [201],
            });
        web.Strict("POST", $"{One}/signal", api.SignalAsync, Writes,
            new("signalWorkflow", "Raises an event; the body is its data", typeof(WorkflowChangeReply), typeof(JsonElement))
            {
                Query = [QueryParameter.Required("name")],
                IsBodyOptional = true,
            });
        MapChange("suspend", "Holds an instance", ["reason"], (id, request) => new SuspendWorkflow(id, ReasonOf(request)));
        MapChange("resume", "Lets a suspended instance go on", ["reason"], (id, request) => new ResumeWorkflow(id, ReasonOf(request)));
        MapChange("rewind", "Repeats what made an instance fail", ["reason"], (id, request) => new RewindWorkflow(id, ReasonOf(request)));
        MapChange("retry", "Hands the parked work of an instance or entity out again", [], (id, _) => new RetryParkedWork(id));
        MapChange("skip", "Gives up the parked work of an instance or entity", [], (id, _) => new RetryParkedWork(id) { Skips = true });
        MapChange("terminate", "Ends an instance without compensation", ["reason", Recursive], (id, request) =>
            new TerminateWorkflow(id, ReasonOf(request) is { } reason ? JsonText.Of(reason) : null) { IsRecursive = IsRecursive(request) });
        web.Strict("DELETE", One, api.Changing((id, request) => new PurgeWorkflow(id) { IsRecursive = IsRecursive(request) }), Writes,
            new("purgeWorkflow", "Deletes an instance that has ended", typeof(WorkflowChangeReply)) { Query = [Recursive] });

        void MapChange(string verb, string summary, QueryParameter[] query, Func<string, HttpRequest, WorkflowOperation> change) =>
            web.Strict("POST", $"{One}/{verb}", api.Changing(change), Writes,
                new($"{verb}Workflow", summary, typeof(WorkflowChangeReply)) { Query = query });
    }

    private static void MapReads(IEndpointRouteBuilder web, WorkflowsApi api)
    {
        web.Strict("GET", "/v1/workflows", api.ListAsync, ReadsAll,
            new("listWorkflows", "Lists instances, the newest first; with a prefix, by ID", typeof(WorkflowList))
            {
                Query = [QueryParameter.OneOf("status", Words.All<WorkflowStatus>()), "name", "prefix", "after", Limit],
                IsRead = true,
            });
        web.Strict("GET", One, api.ShowAsync, Reads, new("getWorkflow", "Shows an instance", typeof(WorkflowReply)) { IsRead = true });
        web.Strict("GET", $"{One}/history", api.HistoryAsync, Reads,
            new("getWorkflowHistory", "Reads a page of a history", typeof(HistoryPage)) { Query = ["after"], IsRead = true });
        web.Strict("GET", $"{One}/parked", api.ParkedAsync, Reads,
            new("getParkedWork", "Lists the parked work of an instance", typeof(ParkedList)) { Query = [Limit], IsRead = true });
        web.Strict("GET", "/v1/parked-work", api.ParkedAsync, ReadsAll,
            new("listParkedWork", "Lists the work that keeps losing its workers", typeof(ParkedList)) { Query = [Limit], IsRead = true });
        web.Strict("GET", "/v1/workers", api.WorkersAsync, ReadsAll,
            new("listWorkers", "Lists the connected workers of all nodes", typeof(WorkersReply)) { IsRead = true });
    }

    private static string? ReasonOf(HttpRequest request) => request.Query["reason"].ToString() is { Length: > 0 } reason ? reason : null;

    private static bool IsRecursive(HttpRequest request) => QueryParameters.Flag(request, "recursive") ?? false;

    private static AccessRule OfInstance(KeyAccess access) => AccessRule.Request(
        ValueTask (caller, context) => WorkflowPermissions.RequireInstanceAsync(caller, access, context.NameInPath("id")));

    private static async ValueTask CheckStartAsync(Caller caller, HttpContext context) => caller.Require(
        KeyAccess.Write, WorkflowPermissions.Of((await RouteChecks.PeekAsync(context, TypedBodies.BodyAsync<StartWorkflowBody>)).Name));
}
