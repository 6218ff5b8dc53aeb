using System.Buffers;
using System.Text.Json.Serialization;
using ActorCluster.Access;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Events.Routes;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Commits;

/// <summary>Serves commits.proto, and <c>POST /v1/commit</c>.</summary>
internal sealed class CommitApi(CommitService commits, FirstTurnReader turns, RequestSettings limits)
{
    public async ValueTask<IMessage?> CommitAsync(UnaryRequest message, UnaryCall call)
    {
        RequiredLog.Check(call);
        RequestSpans.Continue(call.Headers);
        var request = call.Http is null ? message.Read(CommitRequest.Parser) : CommitChecks.Parse(message.ToBytes().ToArray());

        var turn = await turns.ReadAsync(request, call);
        return await commits.CommitAsync(request, RequiredLog.OfCachedStates(call), UserOf(call.Http), call.RequestAborted, turn);
    }

    public async Task PostAsync(HttpContext context)
    {
        var commit = await CommitBodies.ReadAsync(context, limits);
        var response = await commits.CommitAsync(commit, logId: 0, UserOf(context), context.RequestAborted);
        var batches = response.Batches.Select(each =>
            new PublishedReply(each.FirstOffset, each.LastOffset, each.Duplicates, each.Offsets.Count > 0 ? each.Offsets : null));
        var sagaIds = Client.CommitResult.SagaIdsOf(commit, response);
        var workflowIds = Client.CommitResult.WorkflowIdsOf(commit, response);
        var forgotten = commit.Forget.Count == 0 ? null : response.Forgotten.Select(Client.ForgetResult.Of);
        var reply = new CommitReply(response.Revision, response.IsRepeat, batches, sagaIds, workflowIds, forgotten);
        await HttpReplies.WriteAsync(context, reply);
    }

    private static string? UserOf(HttpContext? context) => context?.Features.Get<Caller>()?.Login.User;
}

internal sealed record CommitReply(
    long Revision, bool IsRepeat, IEnumerable<PublishedReply> Batches, IEnumerable<string> SagaIds, IEnumerable<string> WorkflowIds,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IEnumerable<Client.ForgetResult>? Forgotten = null);
