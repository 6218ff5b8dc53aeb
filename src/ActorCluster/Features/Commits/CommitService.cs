using System.Text;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;
using ActorCluster.Events;
using ActorCluster.Http;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using ActorCluster.Workflows;
using Google.Protobuf;
using PublishResponse = ActorCluster.Client.Wire.Topics.PublishResponse;
using RecordFirstTurn = ActorCluster.Core.Workflows.RecordFirstTurn;

namespace ActorCluster.Commits;

/// <summary>Puts the commit of a request or a handler into the log, as one entry.</summary>
internal sealed class CommitService(
    CommitChecks checks, SagaService sagas, WaitingMembers waiting, IReplica replica, EventSettings events, TimeProvider time)
{
    /// <summary>Null without an archive.</summary>
    public ArchiveSettings? Archive { get; init; }

    public DerivedCopies? Copies { get; init; }

    /// <param name="commit">The commit, which is left as it is.</param>
    /// <param name="logId">The log whose cached states the conditions can confirm; 0 for none.</param>
    /// <param name="user">Owns the request ID, so that no other user can use it up; null without a login.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <param name="turn">The first turn of its workflow; null for none.</param>
    /// <exception cref="BadRequestException">The commit is malformed, or exceeds a limit.</exception>
    /// <exception cref="CommandFailedException">It has failed.</exception>
    public async Task<CommitResponse> CommitAsync(
        CommitRequest commit, ulong logId, string? user, CancellationToken cancellation, RecordFirstTurn? turn = null)
    {
        checks.Check(commit);
        if (commit.FirstTurn is not null)
        {
            commit = commit.Clone();
            commit.FirstTurn = null;
        }

        if (!commit.HasRequestId)
        {
            return await ApplyAsync(commit, turn, logId, cancellation);
        }

        commit = RequestIds.WithId(commit, Convert.ToHexStringLower(StreamRequests.HashOf(topic: "", user ?? "", commit.RequestId)));
        var response = commit.Equals(new() { RequestId = commit.RequestId })
            ? await LookUpAsync(commit.RequestId, cancellation)
            : await ApplyAsync(commit, turn, logId, cancellation);
        response.SagaIds.Add(commit.Start.Select(start => start.Id));
        response.WorkflowIds.Add(commit.StartWorkflows.Select(start => start.Id));
        return response;
    }

    private async Task<CommitResponse> ApplyAsync(CommitRequest commit, RecordFirstTurn? turn, ulong logId, CancellationToken cancellation)
    {
        var complete = CommitChecks.Complete(commit, logId, Traces.Current);

        // The turn has seen the start as it was sent, without a trace or an ID that this node has given it.
        var turnFits = turn is not null && complete is { StartWorkflows: [var start], Start: [] }
            && start.Id == turn.Id && start.Equals(commit.StartWorkflows[0]);
        var answer = await SubmitAsync(complete, turnFits ? turn : null, cancellation);
        if (answer.Failure?.Condition != RememberRequest.Condition)
        {
            return ResponseOf(commit, answer.EnsureSuccess());
        }

        var repeat = commit.Acknowledge is null
            ? new() { Revision = answer.Revision }
            : await ApplyAsync(new() { Acknowledge = commit.Acknowledge }, turn: null, logId, cancellation);
        repeat.IsRepeat = true;
        repeat.Batches.Add(commit.Publish.Select(batch => new PublishResponse { Duplicates = batch.Events.Count }));
        repeat.Forgotten.Add(commit.Forget.Select(_ => new Forgotten()));
        return repeat;
    }

    private async Task<CommitResponse> LookUpAsync(string requestId, CancellationToken cancellation)
    {
        var query = new RequestQuery(new(Encoding.UTF8.GetBytes(requestId)));
        var read = await replica.ReadAsync(query, Consistency.Linearizable, cancellation);
        return new() { Revision = read.Revision, IsRepeat = ((RequestStatus)read.Result!).IsKnown };
    }

    private async Task<Answer> SubmitAsync(CommitRequest commit, RecordFirstTurn? turn, CancellationToken cancellation)
    {
        var operations = OperationsOf(commit);
        List<Operation> further = [];
        if (commit.Acknowledge is { NextTicket: not 0 } held)
        {
            var holdMs = (long)events.RedeliverAfter.TotalMilliseconds;
            further.Add(TopicChangeTranslation.OperationOf(ReceiveNext.Of(held.Topic, held.Group, held.Member, held.NextTicket, holdMs)));
        }

        if (turn is not null)
        {
            further.Add(WorkflowCommands.ToWire(turn));
        }

        // A commit that fits must be taken without these, such as by a heap without room for more unsettled events.
        var answer = await ExecuteAsync(commit, [.. operations, .. further], cancellation);
        if (further.Count > 0 && answer.Failure?.Code is Failure.Types.Code.NoSpace or Failure.Types.Code.TooLarge)
        {
            return await ExecuteAsync(commit, operations, cancellation);
        }

        if (turn is not null && answer.Failure is null)
        {
            answer.Results.RemoveAt(answer.Results.Count - 1);
        }

        return answer;
    }

    private static Operation OperationOf(SagaStart wire)
    {
        var trace = Core.TraceContext.Parse(wire.Traceparent, wire.Tracestate);
        var start = new Sagas.Wire.StartSaga
        {
            Definition = wire.Definition,
            Id = wire.Id,
            Input = CommitParts.Given(wire.Input) ?? ByteString.Empty,
            MustBeNew = wire.MustBeNew,
            Traceparent = trace?.Parent ?? "",
            Tracestate = trace?.State ?? "",
        };
        return new() { StartSaga = start };
    }

    private CommitResponse ResponseOf(CommitRequest commit, Answer answer)
    {
        var next = answer.Results[^1].Received is { } received ? ClientMessages.Of(TopicChangeTranslation.ToCore(received)) : null;
        var batches = answer.Results.SkipLast(next is null ? 0 : 1).TakeLast(commit.Publish.Count).Select(each => new PublishResponse
        {
            FirstOffset = each.Published.FirstOffset,
            LastOffset = each.Published.LastOffset,
            Duplicates = each.Published.Duplicates,
            Offsets = { each.Published.Offsets },
        });
        var isRepeat = !answer.Results[0].Txn.Succeeded;
        var forgotten = isRepeat
            ? commit.Forget.Select(_ => new Forgotten())
            : answer.Results.Select(each => each.Local).OfType<StreamForgotten>().Select(ToWire);
        return new() { Revision = answer.Revision, IsRepeat = isRepeat, Batches = { batches }, Next = next, Forgotten = { forgotten } };
    }

    private Forgotten ToWire(StreamForgotten result) => new()
    {
        ErasedEvents = result.ErasedEvents,
        PurgedWorkflows = { result.PurgedWorkflows },
        RemainingTopics = { result.Remains.Topics },
        RemainingSagas = { result.Remains.Sagas },
        RemainingReadModels = { Copies?.ReadModelsOf(result.Topic) ?? [] },
        RemainingProjections = { Copies?.ProjectionsOf(result.Topic) ?? [] },
        HasScheduledBackups = Copies?.HasScheduledBackups == true,
        HasKeyWrites = result.Remains.HasKeyWrites,
        ArchivedUntilUnixMs = (time.GetUtcNow().ToUnixTimeMilliseconds() + Archive?.KeepsErasedMs) ?? 0,
    };

    /// <summary>
    /// The node completes the start of a saga from its definition, so that stays an operation of its own. It stands between the parts that
    /// <see cref="CommitParts"/> applies before and after it.
    /// </summary>
    private static Operation[] OperationsOf(CommitRequest commit)
    {
        if (commit.Start.Count == 0)
        {
            return [Encode(commit)];
        }

        var before = commit.Clone();
        var after = commit.Clone();
        var place = Array.FindIndex(CommitParts.All, part => part.Field.FieldNumber == CommitRequest.StartFieldNumber);
        Array.ForEach(CommitParts.All[place..], part => part.Field.Accessor.Clear(before));
        Array.ForEach(CommitParts.All[..(place + 1)], part => part.Field.Accessor.Clear(after));

        // A start looks for a saga.started of the application's own among the command's publishes, and not inside a message.
        List<Operation> publishes = [];
        if (after.Publish.Any(batch => batch.Events.Any(each => each.Type == SagaCommands.StartedType)))
        {
            publishes.AddRange(after.Publish.Select(batch => TopicService.OperationOf(PublishCoding.Decode(batch.ToByteArray()))));
            after.Publish.Clear();
        }

        Operation[] remainder = after.CalculateSize() == 0 ? [] : [Encode(after)];
        return [Encode(before), .. commit.Start.Select(OperationOf), .. remainder, .. publishes];
    }

    private static Operation Encode(CommitRequest commit) => WireOperations.Of(LogKind.Commit, commit.ToByteArray());

    /// <summary>The start of a saga may need several commands.</summary>
    private Task<Answer> ExecuteAsync(CommitRequest commit, Operation[] operations, CancellationToken cancellation) =>
        commit is { Start: [], Publish: [var only] }
            ? waiting.CommitAsync(only.Topic, operations, cancellation)
            : sagas.ExecuteAsync(operations, cancellation);
}
