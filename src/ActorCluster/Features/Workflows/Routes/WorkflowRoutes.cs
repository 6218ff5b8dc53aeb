using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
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
        new("tag", typeof(string)) { Description = "NAME=VALUE, or NAME for any value. It can be repeated" },
        TimeFilter("createdFrom"), TimeFilter("createdTo"), TimeFilter("endedFrom"), TimeFilter("endedTo"),
        new("waited", typeof(string)) { Description = "Only those with a wait that has lasted this long, such as 2h" },
    ];

    public static void Declare(HttpRoutes<WorkflowsApi> web)
    {
        DeclareReads(web);
        DeclareActivityChanges(web);
        DeclareBulkChanges(web);
        DeclareLimits(web);
        DeclareOtherStarts(web);
        web.Strict("POST", "/v1/workflows", api => api.StartAsync, AccessRule.Request(CheckStartAsync), Audited.No,
            new("startWorkflow", "Starts an instance whose ID is not taken", typeof(WorkflowChangeReply), typeof(StartWorkflowBody))
            {
                Statuses = [201],
            });
        web.Strict("POST", $"{One}/signal", api => api.SignalAsync, Writes, Audited.No,
            new("signalWorkflow", "Raises an event; the body is its data", typeof(WorkflowChangeReply), typeof(JsonElement))
            {
                Query = [QueryParameter.Required("name")],
                IsBodyOptional = true,
            });
        DeclareChange("suspend", "Suspends an instance", (id, reason) => new SuspendWorkflow(id, reason));
        DeclareChange("resume", "Lets a suspended instance go on", (id, reason) => new ResumeWorkflow(id, reason));
        DeclareChange("rewind", "Repeats an instance's failed steps", (id, reason) => new RewindWorkflow(id, reason));
        DeclareChange("dismiss", "Ends the problem of a failed instance", (id, reason) => new DismissFailure(id, reason));
        DeclareChange("cancel", "Ends an instance after its compensations", (id, reason) => new CancelWorkflow(id, reason));
        web.Strict("POST", $"{One}/terminate", api => api.Changing(WorkflowChanges.TerminationOf), Writes, Audited.As("workflow.terminate"),
            new("terminateWorkflow", "Ends an instance without compensation", typeof(WorkflowChangeReply))
            {
                Query = ["reason", Recursive],
            });
        web.Strict("DELETE", One,
            api => api.Changing((id, call) => new PurgeWorkflow(id) { IsRecursive = FlagOf(call, "recursive") }), Writes,
            Audited.As("workflow.purge"),
            new("purgeWorkflow", "Deletes an instance that has ended", typeof(WorkflowChangeReply)) { Query = [Recursive] });

        void DeclareChange(string verb, string summary, Func<string, string?, WorkflowOperation> change) =>
            web.Strict("POST", $"{One}/{verb}", api => api.Changing((id, context) => change(id, TextOf(context, "reason"))), Writes,
                Audited.As($"workflow.{verb}"),
                new($"{verb}Workflow", summary, typeof(WorkflowChangeReply)) { Query = ["reason"] });
    }

    private static QueryParameter TimeFilter(string name) =>
        new(name, typeof(string)) { Description = "A time, or a duration before now such as 2h" };

    private static void DeclareOtherStarts(HttpRoutes<WorkflowsApi> web)
    {
        web.Strict("POST", $"{One}/restart", api => api.RestartAsync, Writes, Audited.As("workflow.restart"),
            new("restartWorkflow", "Runs an ended instance again from its start", typeof(WorkflowChangeReply))
            {
                Query = [new("newId", typeof(bool)) { Description = "true: keeps the old instance, which need not have ended" }],
            });
        web.Strict("POST", $"{One}/start-or-signal", api => api.StartOrSignalAsync, AccessRule.Request(CheckStartOrSignalAsync), Audited.No,
            new("startOrSignalWorkflow", "Raises an event, and first starts the instance unless it runs", typeof(StartOrSignalReply),
                typeof(StartOrSignalBody)));
    }

    private static void DeclareLimits(HttpRoutes<WorkflowsApi> web)
    {
        web.Strict("GET", "/v1/workflow-limits", api => api.Limits.ListAsync, ReadsAll, Audited.No,
            new("listWorkflowLimits", "Lists the limits of activities and workflows", typeof(LimitsReply)) { IsRead = true });
        DeclareChange("POST", "", LimitChange.Set, "Overrides values of a limit; the kind is activity or workflow", typeof(LimitSettings));
        DeclareChange("POST", "/reset", LimitChange.Reset, "Returns a limit to the values that workers declare");
        DeclareChange("POST", "/pause", LimitChange.Pause, "Stops new attempts or instances from starting");
        DeclareChange("POST", "/resume", LimitChange.Resume, "Ends the pause of an activity or a workflow");
        DeclareChange("DELETE", "", LimitChange.Delete, "Removes a limit until a worker declares it again");

        void DeclareChange(string method, string suffix, LimitChange action, string summary, Type? body = null) =>
            web.Strict(method, "/v1/workflow-limits/{kind}/{name}" + suffix,
                api => call => api.Limits.ChangeAsync(call, action), ChangesAll, Audited.As($"workflow-limit.{Words.Of(action)}"),
                new($"{Words.Of(action)}WorkflowLimit", summary, typeof(LimitChangeReply), body));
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
            Audited.As("workflow.retry"),
            new("retryWorkflow", "Starts a new attempt at an activity or at parked work", reply) { Query = choice });
        web.Strict("POST", $"{One}/fail", api => context => api.Changes.ResolveAsync(context, WorkAction.Fail), Writes,
            Audited.As("workflow.fail"),
            new("failWorkflowActivity", "Fails an open activity, without a retry", reply) { Query = [.. choice, "reason"] });
        web.Strict("POST", $"{One}/skip", api => context => api.Changes.ResolveAsync(context, WorkAction.Skip), Writes,
            Audited.As("workflow.skip"),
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
        DeclareBulk(BulkChange.Dismiss, "Dismisses the failures of", [.. query, "reason"]);
        DeclareBulk(BulkChange.Cancel, "Cancels", [.. query, "reason"]);
        DeclareBulk(BulkChange.Terminate, "Terminates", [.. query, "reason", Recursive]);

        void DeclareBulk(BulkChange change, string verb, QueryParameter[] parameters) =>
            web.Strict("POST", $"/v1/workflow-changes/{Words.Of(change)}",
                api => call => api.Changes.ChangeAllAsync(call, change), ChangesAll, Audited.As($"workflow.{Words.Of(change)}"),
                new($"{Words.Of(change)}Workflows", $"{verb} a page of the instances that a filter matches", typeof(BulkReply))
                {
                    Query = parameters,
                });
    }

    private static void DeclareReads(HttpRoutes<WorkflowsApi> web)
    {
        web.Strict("GET", "/v1/workflows", api => api.ListAsync, ReadsAll, Audited.No,
            new("listWorkflows", "Lists instances, the newest first; with a prefix, by ID", typeof(WorkflowList))
            {
                Query = Filters,
                IsRead = true,
            });
        web.Strict("GET", "/v1/workflow-counts", api => api.CountAsync, ReadsAll, Audited.No,
            new("countWorkflows", "Counts a page of the instances that a filter matches", typeof(WorkflowCountReply))
            {
                Query = [.. Filters.Except([Limit])],
                IsRead = true,
            });
        web.Strict("GET", One, api => api.ShowAsync, Reads, Audited.No,
            new("getWorkflow", "Shows an instance", typeof(WorkflowReply)) { IsRead = true });
        web.Strict("GET", $"{One}/history", api => api.HistoryAsync, Reads, Audited.No,
            new("getWorkflowHistory", "Reads a page of a history", typeof(HistoryPage)) { Query = ["after"], IsRead = true });
        web.Strict("GET", $"{One}/export", api => api.ExportAsync, Reads, Audited.No,
            new("exportWorkflow", "Reads a page of a history for a replay", typeof(ExportPage)) { Query = ["after"], IsRead = true });
        web.Strict("GET", "/v1/entities", api => api.ListEntitiesAsync, ReadsAll, Audited.No,
            new("listEntities", "Lists the entities of workflows by ID", typeof(EntityList))
            {
                Query = ["prefix", new("locked", typeof(bool)) { Description = "true: only locked ones" }, "after", Limit],
                IsRead = true,
            });
        web.Strict("GET", "/v1/entities/{id}", api => api.ShowEntityAsync, Reads, Audited.No,
            new("getEntity", "Shows an entity with its state and lock", typeof(EntityReply)) { IsRead = true });
        web.Strict("GET", $"{One}/parked", api => api.ParkedAsync, Reads, Audited.No,
            new("getParkedWork", "Lists the parked work of an instance", typeof(ParkedList)) { Query = [Limit], IsRead = true });
        web.Strict("GET", "/v1/parked-work", api => api.ParkedAsync, ReadsAll, Audited.No,
            new("listParkedWork", "Lists the parked work, which needs an operator", typeof(ParkedList)) { Query = [Limit], IsRead = true });
        web.Strict("GET", "/v1/workers", api => api.WorkersAsync, ReadsAll, Audited.No,
            new("listWorkers", "Lists the connected workers of all nodes", typeof(WorkersReply)) { IsRead = true });
    }

    private static AccessRule OfInstance(KeyAccess access) => AccessRule.Request(
        ValueTask (caller, context) => WorkflowPermissions.RequireInstanceAsync(caller, access, context.NameInPath("id")));

    private static async ValueTask CheckStartAsync(Caller caller, HttpContext context) => caller.Require(
        KeyAccess.Write, WorkflowPermissions.Of((await AccessRule.PeekAsync(context, TypedBodies.BodyAsync<StartWorkflowBody>)).Name));

    private static async ValueTask CheckStartOrSignalAsync(Caller caller, HttpContext context)
    {
        var body = await AccessRule.PeekAsync(context, TypedBodies.BodyAsync<StartOrSignalBody>);
        await WorkflowPermissions.RequireStartAsync(caller, body.Name, IdOf(context));
    }
}
