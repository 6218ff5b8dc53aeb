using ActorCluster.Access;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Commits;

/// <summary>The routes of commits and commands. A caller needs the permission for each part.</summary>
internal static class CommitRoutes
{
    public static void Declare(GrpcRoutes<CommitApi> commits)
    {
        // This parser keeps unknown fields, so that they are refused.
        var access = Call<CommitRequest>(CommitChecks.AuthorizeAsync);
        commits.Direct("Commit", api => api.CommitAsync, access with { Parser = CommitRequest.Parser }, Audited.ByOperations);
    }

    public static void Declare(HttpRoutes<CommitApi> commits, HttpRoutes<CommandsApi> commands)
    {
        commits.Strict(
            "POST", "/v1/commit", api => api.PostAsync, Request(CheckBodyAsync), Audited.ByOperations,
            new("commit", "Writes keys, publishes and starts sagas: all or nothing", typeof(CommitReply), typeof(CommitRequest))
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
        await CommitChecks.AuthorizeAsync(caller, await PeekAsync(context, peeked => CommitBodies.ReadAsync(peeked)));
}
