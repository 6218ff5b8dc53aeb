using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core.Forgetting;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Keys;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Commits;

/// <summary>The routes of commits and commands. A caller needs the permission for each part.</summary>
internal static class CommitRoutes
{
    public static void Declare(GrpcRoutes<CommitApi> commits)
    {
        // This parser keeps unknown fields, so that they are refused.
        var access = Call<CommitRequest>((caller, request) => CheckCommitAsync(caller, CommitMessage.Read(request)));
        commits.Direct("Commit", api => api.CommitAsync, access with { Parser = CommitRequest.Parser }, Audited.ByOperations);
    }

    public static void Declare(HttpRoutes<CommitApi> commits, HttpRoutes<CommandsApi> commands)
    {
        commits.Strict(
            "POST", "/v1/commit", api => api.PostAsync, Request(CheckBodyAsync), Audited.ByOperations,
            new("commit", "Writes keys, publishes and starts sagas: all or nothing", typeof(CommitReply), typeof(CommitBody))
            {
                Headers = [EventRoutes.IdempotencyKey],
            });
        commands.Route(
            "POST", "/v1/commands", api => api.ExecuteAsync, Request(CheckCommandAsync), Audited.ByOperations,
            new("executeCommand", "Runs several operations: all or none", typeof(Machine.Wire.Answer), typeof(Machine.Wire.Command)));
    }

    private static async ValueTask CheckCommandAsync(Caller caller, HttpContext context)
    {
        foreach (var operation in CommandsApi.Parse(await PeekAsync(context, JsonBodies.TextAsync)).Operations)
        {
            await caller.AuthorizeAsync(operation);
        }
    }

    private static async ValueTask CheckBodyAsync(Caller caller, HttpContext context) =>
        await CheckCommitAsync(caller, await PeekAsync(context, CommitJson.ReadAsync));

    private static async ValueTask CheckCommitAsync(Caller caller, ParsedCommit commit)
    {
        await KeyPermissions.CheckTxnAsync(caller, new() { Compare = { commit.Conditions }, Success = { commit.Writes } });
        if (commit.Delivery is { } delivery)
        {
            await CheckGroupAsync(caller, delivery.Topic, delivery.Group);
        }

        foreach (var batch in commit.Batches)
        {
            caller.Require(Write, Named($"+topics/{batch.Topic}"));
        }

        foreach (var cancellation in commit.Cancellations)
        {
            caller.Require(Write, Named($"+topics/{cancellation.Topic}"));
        }

        foreach (var id in commit.Raises.Select(raise => raise.Id).Concat(commit.WorkflowCancels.Select(cancel => cancel.Id)))
        {
            await ActorCluster.Workflows.WorkflowPermissions.RequireInstanceAsync(caller, Write, id);
        }

        foreach (var forget in commit.Forgets)
        {
            caller.Require(Write, Named($"+erasures/{forget.Topic}"));
            foreach (var name in ((ForgottenWorkflows)(await caller.AskAsync(new ForgottenWorkflowsQuery(forget)))!).Names)
            {
                caller.Require(Write, ActorCluster.Workflows.WorkflowPermissions.Of(name));
            }
        }

        foreach (var condition in commit.StreamConditions)
        {
            caller.Require(Read, Named($"+topics/{condition.Topic}"));
        }

        foreach (var start in commit.Starts)
        {
            caller.Require(Write, SagasOf(start.Definition));
        }

        foreach (var start in commit.WorkflowStarts)
        {
            caller.Require(Write, ActorCluster.Workflows.WorkflowPermissions.Of(start.Name));
        }
    }
}
