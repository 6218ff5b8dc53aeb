using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Http;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Workflows;
using CommitResponse = ActorCluster.Client.Wire.Commits.CommitResponse;
using Forgotten = ActorCluster.Client.Wire.Commits.Forgotten;
using PublishResponse = ActorCluster.Client.Wire.Topics.PublishResponse;
using RequireStreamVersion = ActorCluster.Core.Events.Streams.RequireStreamVersion;
using StartAnew = ActorCluster.Core.Workflows.StartAnew;

namespace ActorCluster.Commits;

/// <summary>Applies conditions, key writes, events and starts as one entry of the log.</summary>
internal sealed class CommitService(
    SagaService sagas, WorkflowService workflowService, WaitingMembers waiting, EventSettings events, RequestSettings limits)
{
    /// <summary>Null without an archive.</summary>
    public ArchiveSettings? Archive { get; init; }

    /// <exception cref="BadRequestException">The commit exceeds a limit.</exception>
    /// <exception cref="CommandFailedException">It has failed.</exception>
    public async Task<CommitResponse> CommitAsync(ParsedCommit commit, CancellationToken cancellation)
    {
        RequireWithinLimits(commit);
        var operations = OperationsOf(commit);
        if (commit.Delivery is { } held && commit.NextTicket != 0)
        {
            var holdMs = (long)events.RedeliverAfter.TotalMilliseconds;
            var next = ReceiveNext.Of(held.Topic, held.Group, held.Member, commit.NextTicket, holdMs);

            // A heap without room for more unsettled events must still take the acknowledgement.
            var answer = await ExecuteAsync(commit, [.. operations, TopicChangeTranslation.OperationOf(next)], cancellation);
            if (answer.Failure?.Code is not (Failure.Types.Code.NoSpace or Failure.Types.Code.TooLarge))
            {
                return ResponseOf(commit, answer.EnsureSuccess());
            }
        }

        return ResponseOf(commit, (await ExecuteAsync(commit, operations, cancellation)).EnsureSuccess());
    }

    private CommitResponse ResponseOf(ParsedCommit commit, Answer answer)
    {
        var next = answer.Results[^1].Received is { } received ? ClientMessages.Of(TopicChangeTranslation.ToCore(received)) : null;
        var batches = answer.Results.SkipLast(next is null ? 0 : 1).TakeLast(commit.Batches.Count).Select(each => new PublishResponse
        {
            FirstOffset = each.Published.FirstOffset,
            LastOffset = each.Published.LastOffset,
            Duplicates = each.Published.Duplicates,
            Offsets = { each.Published.Offsets },
        });
        var isRepeat = !answer.Results[0].Txn.Succeeded;
        var forgotten = isRepeat
            ? commit.Forgets.Select(_ => new Forgotten())
            : answer.Results.Select(each => each.Local).OfType<StreamForgotten>().Select(ToWire);
        return new() { Revision = answer.Revision, IsRepeat = isRepeat, Batches = { batches }, Next = next, Forgotten = { forgotten } };
    }

    private Forgotten ToWire(StreamForgotten result) => new()
    {
        ErasedEvents = result.ErasedEvents,
        PurgedWorkflows = { result.PurgedWorkflows },
        RemainingTopics = { result.Remains.Topics },
        RemainingSagas = { result.Remains.Sagas },
        HasKeyWrites = result.Remains.HasKeyWrites,
        ArchivedUntilUnixMs = (workflowService.Time.GetUtcNow().ToUnixTimeMilliseconds() + Archive?.KeepsErasedMs) ?? 0,
    };

    private void RequireWithinLimits(ParsedCommit commit)
    {
        var most = limits.MaxOperations;
        var conditions = commit.Conditions.Count + RequireStreamVersion.CountTowardLimit(commit.StreamConditions);
        if (conditions > most || commit.Writes.Count + commit.Cancellations.Count > most
            || commit.Starts.Count + commit.WorkflowStarts.Count + commit.Raises.Count + commit.WorkflowCancels.Count > most)
        {
            throw new BadRequestException(
                $"a commit has at most {most} each of conditions, key writes and starts: see actorcluster.requests.max-operations");
        }

        if (commit.Forgets.Sum(each => 1 + each.WorkflowIds.Count) > most)
        {
            throw new BadRequestException(
                $"a commit forgets at most {most} streams and instances: see actorcluster.requests.max-operations");
        }

        var oversized = commit.WorkflowStarts.Select(start => workflowService.CheckPayload("input", start.Input))
            .Concat(commit.Raises.Select(raise => workflowService.CheckPayload("event", raise.Input)))
            .Concat(commit.WorkflowCancels.Select(cancel => workflowService.CheckPayload("reason", cancel.Reason)));
        if (oversized.FirstOrDefault(each => each is not null) is { } large)
        {
            throw new BadRequestException(large.Message);
        }
    }

    private static Operation[] OperationsOf(ParsedCommit commit)
    {
        Operation[] keyWrites = commit.Writes.Count == 0 ? [] : [new() { Txn = new() { Success = { commit.Writes } } }];

        // An ended delivery is the first thing to be reported. Sagas start early, so that they can hear the events of their own commit.
        return
        [
            WireOperations.Of(LogKind.RequireKeys, new TxnRequest { Compare = { commit.Conditions } }),
            .. commit.Delivery is { } delivery ? TopicKinds.Acknowledging(delivery) : [],
            .. keyWrites,
            .. commit.StreamConditions.Select(each => WireOperations.Of(each.Kind, each.Encode().Span)),
            .. commit.Forgets.Select(each => WireOperations.Of(LogKind.Forget, each.Encode().Span)),
            .. commit.Starts.Select(start => new Operation { StartSaga = start }),
            .. commit.WorkflowStarts.Select(start => WorkflowCommands.ToWire(start.Replaces == default ? start : new StartAnew(start))),
            .. commit.Raises.Select(each => WireOperations.Of(LogKind.RaiseInCommit, Core.Workflows.WorkflowCoding.Encode(each).Span)),
            .. commit.WorkflowCancels.Select(WorkflowCommands.ToWire),
            .. commit.Cancellations.Select(each => WireOperations.Of(LogKind.CancelDelayed, each.Encode().Span)),
            .. commit.Batches.Select(TopicService.OperationOf),
        ];
    }

    /// <summary>The start of a saga may need several commands.</summary>
    private Task<Answer> ExecuteAsync(ParsedCommit commit, Operation[] operations, CancellationToken cancellation) =>
        commit is { Starts: [], Batches: [var only] }
            ? waiting.CommitAsync(only.Topic, operations, cancellation)
            : sagas.ExecuteAsync(operations, cancellation);
}
