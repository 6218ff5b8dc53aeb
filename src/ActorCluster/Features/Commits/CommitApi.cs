using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Commits;

/// <summary><c>POST /v1/commit</c>: conditions, key writes, events and starts as one entry of the log.</summary>
internal sealed class CommitApi(SagaService sagas, WorkflowService workflowService, WaitingMembers waiting, RequestSettings limits)
{
    public async Task CommitAsync(HttpContext context)
    {
        var request = await CommitRequest.ReadAsync(context);
        var ((conditions, writes, batches, starts), workflows) = (request, request.WorkflowStarts);
        var most = limits.MaxOperations;
        if (conditions.Count + request.StreamConditions.Count > most || writes.Count + request.Cancellations.Count > most
            || starts.Count + workflows.Count + request.Raises.Count > most)
        {
            throw new BadRequestException(
                $"a commit has at most {most} each of conditions, key writes and starts: see actorcluster.requests.max-operations");
        }

        var oversized = workflows.Select(start => workflowService.CheckPayload("input", start.Input))
            .Concat(request.Raises.Select(raise => workflowService.CheckPayload("event", raise.Input)));
        if (oversized.FirstOrDefault(each => each is not null) is { } large)
        {
            throw new BadRequestException(large.Message);
        }

        Operation[] keyWrites = writes.Count == 0 ? [] : [new() { Txn = new() { Success = { writes } } }];

        // An ended delivery is the first thing to be reported. Sagas start early, so that they can hear the events of their own commit.
        Operation[] operations =
        [
            WireOperations.Of(LogKind.RequireKeys, new TxnRequest { Compare = { conditions } }),
            .. request.Delivery is { } delivery ? TopicKinds.Acknowledging(delivery) : [],
            .. keyWrites,
            .. request.StreamConditions.Select(each => WireOperations.Of(LogKind.RequireStreamVersion, each.Encode().Span)),
            .. starts.Select(start => new Operation { StartSaga = start }),
            .. workflows.Select(WorkflowCommands.ToWire),
            .. request.Raises.Select(each => WireOperations.Of(LogKind.RaiseInCommit, Core.Workflows.WorkflowCoding.Encode(each).Span)),
            .. request.Cancellations.Select(each => WireOperations.Of(LogKind.CancelDelayed, each.Encode().Span)),
            .. IdempotencyKeys.WithIds(context.Request, batches, limits).Select(TopicService.OperationOf),
        ];

        // The start of a saga may need several commands.
        var executing = starts is [] && batches is [var only]
            ? waiting.CommitAsync(only.Topic, operations, context.RequestAborted)
            : sagas.ExecuteAsync(operations, context.RequestAborted);
        var answer = (await executing).EnsureSuccess();
        var published = answer.Results.TakeLast(batches.Count).Select(each => PublishedReply.Of(EventsTranslation.ToCore(each.Published)));
        var isRepeat = !answer.Results[0].Txn.Succeeded;
        var (sagaIds, workflowIds) = (starts.Select(start => start.Id), workflows.Select(start => start.Id));
        await HttpReplies.WriteAsync(context, new CommitReply(answer.Revision, isRepeat, published, sagaIds, workflowIds));
    }
}

internal sealed record CommitReply(
    long Revision, bool IsRepeat, IEnumerable<PublishedReply> Batches, IEnumerable<string> SagaIds, IEnumerable<string> WorkflowIds);
