using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Workflows.Routes.WorkflowRequest;

namespace ActorCluster.Workflows.Routes;

/// <summary>The routes by which operators see and change workflows.</summary>
internal static class WorkflowRoutes
{
    private const string One = "/v1/workflows/{id}";

    private static readonly AccessRule ReadsAll = AccessRule.Needs(KeyAccess.Read, "+workflows/*");
    private static readonly AccessRule ChangesAll = AccessRule.Needs(KeyAccess.ReadWrite, "+workflows/*");
    private static readonly AccessRule Reads = OfInstance(KeyAccess.Read);
    private static readonly AccessRule Writes = OfInstance(KeyAccess.Write);
    private static readonly QueryParameter Limit = new("limit", typeof(int));
    private static readonly QueryParameter Recursive = new("recursive", typeof(bool)) { Description = "true: its children too" };

    private static readonly QueryParameter[] Filters =
    [
        QueryParameter.OneOf("status", Words.All<WorkflowStatus>()), "name", "prefix",
        QueryParameter.OneOf("problem", [AnyProblem, .. Words.All<WaitProblem>()]), "activity", "after", Limit,
    ];

    public static void Declare(HttpRoutes<WorkflowsApi> web)
    {
        DeclareReads(web);
        DeclareActivityChanges(web);
        DeclareBulkChanges(web);
        web.Strict("POST", "/v1/workflows", api => api.StartAsync, AccessRule.Request(CheckStartAsync),
            new("startWorkflow", "Starts an instance whose ID is not taken", typeof(WorkflowChangeReply), typeof(StartWorkflowBody))
            {
                Statuses = [201],
            });
        web.Strict("POST", $"{One}/signal", api => api.SignalAsync, Writes,
            new("signalWorkflow", "Raises an event; the body is its data", typeof(WorkflowChangeReply), typeof(JsonElement))
            {
                Query = [QueryParameter.Required("name")],
                IsBodyOptional = true,
            });
        DeclareChange("suspend", "Holds an instance", (id, reason) => new SuspendWorkflow(id, reason));
        DeclareChange("resume", "Lets a suspended instance go on", (id, reason) => new ResumeWorkflow(id, reason));
        DeclareChange("rewind", "Repeats what made an instance fail", (id, reason) => new RewindWorkflow(id, reason));
        DeclareChange("cancel", "Ends an instance after its compensations", (id, reason) => new CancelWorkflow(id, reason));
        web.Strict("POST", $"{One}/terminate", api => api.Changing(WorkflowChanges.TerminationOf), Writes,
            new("terminateWorkflow", "Ends an instance without compensation", typeof(WorkflowChangeReply))
            {
                Query = ["reason", Recursive],
            });
        web.Strict("DELETE", One,
            api => api.Changing((id, call) => new PurgeWorkflow(id) { IsRecursive = FlagOf(call, "recursive") }), Writes,
            new("purgeWorkflow", "Deletes an instance that has ended", typeof(WorkflowChangeReply)) { Query = [Recursive] });

        void DeclareChange(string verb, string summary, Func<string, string?, WorkflowOperation> change) =>
            web.Strict("POST", $"{One}/{verb}", api => api.Changing((id, context) => change(id, TextOf(context, "reason"))), Writes,
                new($"{verb}Workflow", summary, typeof(WorkflowChangeReply)) { Query = ["reason"] });
    }

    private static void DeclareActivityChanges(HttpRoutes<WorkflowsApi> web)
    {
        QueryParameter[] choice =
        [
            new("task", typeof(int)) { Description = "The taskId of one wait. Default: the parked work, else the only open activity" },
            new("activity", typeof(string)) { Description = "All open activities with this name" },
        ];
        var reply = typeof(WorkflowChangeReply);
        web.Strict("POST", $"{One}/retry", api => context => api.Changes.ResolveAsync(context, WorkAction.Retry), Writes,
            new("retryWorkflow", "Starts a new attempt at an activity or at parked work", reply) { Query = choice });
        web.Strict("POST", $"{One}/fail", api => context => api.Changes.ResolveAsync(context, WorkAction.Fail), Writes,
            new("failWorkflowActivity", "Fails an open activity, without a retry", reply) { Query = [.. choice, "reason"] });
        web.Strict("POST", $"{One}/skip", api => context => api.Changes.ResolveAsync(context, WorkAction.Skip), Writes,
            new("skipWorkflow", "Completes an open activity with the body, or gives up parked work", reply, typeof(JsonElement))
            {
                Query = choice,
                IsBodyOptional = true,
            });
    }

    private static void DeclareBulkChanges(HttpRoutes<WorkflowsApi> web)
    {
        QueryParameter[] query =
        [
            .. Filters,
            new("all", typeof(bool)) { Description = "true: no filter is needed" },
            new("dryRun", typeof(bool)) { Description = "true: changes nothing" },
        ];
        DeclareBulk(BulkChange.Retry, "Retries the stuck work of", query);
        DeclareBulk(BulkChange.Rewind, "Rewinds", [.. query, "reason"]);
        DeclareBulk(BulkChange.Cancel, "Cancels", [.. query, "reason"]);
        DeclareBulk(BulkChange.Terminate, "Terminates", [.. query, "reason", Recursive]);

        void DeclareBulk(BulkChange change, string verb, QueryParameter[] parameters) =>
            web.Strict("POST", $"/v1/workflow-changes/{Words.Of(change)}",
                api => call => api.Changes.ChangeAllAsync(call, change), ChangesAll,
                new($"{Words.Of(change)}Workflows", $"{verb} a page of the instances that a filter matches", typeof(BulkReply))
                {
                    Query = parameters,
                });
    }

    private static void DeclareReads(HttpRoutes<WorkflowsApi> web)
    {
        web.Strict("GET", "/v1/workflows", api => api.ListAsync, ReadsAll,
            new("listWorkflows", "Lists instances, the newest first; with a prefix, by ID", typeof(WorkflowList))
            {
                Query = Filters,
                IsRead = true,
            });
        web.Strict("GET", One, api => api.ShowAsync, Reads,
            new("getWorkflow", "Shows an instance", typeof(WorkflowReply)) { IsRead = true });
        web.Strict("GET", $"{One}/history", api => api.HistoryAsync, Reads,
            new("getWorkflowHistory", "Reads a page of a history", typeof(HistoryPage)) { Query = ["after"], IsRead = true });
        web.Strict("GET", $"{One}/export", api => api.ExportAsync, Reads,
            new("exportWorkflow", "Reads a page of a history for a replay", typeof(ExportPage)) { Query = ["after"], IsRead = true });
        web.Strict("GET", "/v1/entities", api => api.ListEntitiesAsync, ReadsAll,
            new("listEntities", "Lists the entities of workflows by ID", typeof(EntityList))
            {
                Query = ["prefix", new("locked", typeof(bool)) { Description = "true: only locked ones" }, "after", Limit],
                IsRead = true,
            });
        web.Strict("GET", "/v1/entities/{id}", api => api.ShowEntityAsync, Reads,
            new("getEntity", "Shows an entity with its state and lock", typeof(EntityReply)) { IsRead = true });
        web.Strict("GET", $"{One}/parked", api => api.ParkedAsync, Reads,
            new("getParkedWork", "Lists the parked work of an instance", typeof(ParkedList)) { Query = [Limit], IsRead = true });
        web.Strict("GET", "/v1/parked-work", api => api.ParkedAsync, ReadsAll,
            new("listParkedWork", "Lists the work that keeps losing its workers", typeof(ParkedList)) { Query = [Limit], IsRead = true });
        web.Strict("GET", "/v1/workers", api => api.WorkersAsync, ReadsAll,
            new("listWorkers", "Lists the connected workers of all nodes", typeof(WorkersReply)) { IsRead = true });
    }

    private static AccessRule OfInstance(KeyAccess access) => AccessRule.Request(
        ValueTask (caller, context) => WorkflowPermissions.RequireInstanceAsync(caller, access, context.NameInPath("id")));

    private static async ValueTask CheckStartAsync(Caller caller, HttpContext context) => caller.Require(
        KeyAccess.Write, WorkflowPermissions.Of((await AccessRule.PeekAsync(context, TypedBodies.BodyAsync<StartWorkflowBody>)).Name));
}
