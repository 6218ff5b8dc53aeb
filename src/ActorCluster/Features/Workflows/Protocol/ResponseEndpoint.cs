using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using ActorCluster.Settings;
using ActorCluster.Workflows;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Grpc.DurableTask;

/// <summary>
/// Serves the three methods that complete work items. They accept larger messages than other methods: a fan-out can take several log
/// entries, and an oversized result must reach the rules to fail its activity.
/// </summary>
internal sealed class ResponseEndpoint(Replica replica)
{
    private const int MinMessageBytes = 64 << 20;

    private static readonly P.CompleteTaskResponse Done = new();

    private readonly WorkResponses _responses = new(replica.WorkflowService);
    private readonly CommitActions _commits = new(replica, replica.Services.Get<CommitReader>());

    public GrpcMethod CompleteTurn => Method(P.OrchestratorResponse.Parser, CompleteTurnAsync);

    public GrpcMethod CompleteActivity => Method(P.ActivityResponse.Parser, CompleteActivityAsync);

    public GrpcMethod CompleteEntity => Method(P.EntityBatchResult.Parser, CompleteEntityAsync);

    public static int MaxBytes(NodeSettings settings) => (int)Math.Max(MinMessageBytes, 2 * settings.Workflows.Limits.MaxHistoryBytes);

    /// <exception cref="GrpcException">No node has issued this token.</exception>
    public static WorkToken TokenOf(string text) =>
        WorkToken.Parse(text) ?? throw new GrpcException(GrpcStatusCode.InvalidArgument, "the completion token is missing or malformed");

    private static GrpcMethod Method<T>(MessageParser<T> parser, Func<T, HttpContext, Task> record)
        where T : IMessage<T> => async (bytes, call) =>
        {
            await record(parser.ParseFrom(bytes), call).WaitAsync(call.RequestAborted);
            return Done;
        };

    private static CompleteWork Read(string token, WorkKind kind, Func<List<WorkflowEvent>> events)
    {
        try
        {
            return new(TokenOf(token), kind, events());
        }
        catch (FormatException wrong)
        {
            return new(TokenOf(token), kind, []) { Refusal = WorkflowFailure.OfAction(wrong.Message) };
        }
    }

    private async Task CompleteTurnAsync(P.OrchestratorResponse wire, HttpContext call)
    {
        // The .NET worker fails an instance whose history it could not fetch. A workflow's own code makes no gRPC calls.
        if (wire.Actions is [{ CompleteOrchestration.FailureDetails: { ErrorType: "Grpc.Core.RpcException" } broken }])
        {
            await AbandonAsync(wire.CompletionToken, WorkKind.Turn, broken);
            return;
        }

        // The actions of changed code are not even read, so that none of them can fail the instance by a limit.
        var failures = wire.Actions.Select(action => ProtocolValues.ToCore(action.CompleteOrchestration?.FailureDetails));
        if (failures.FirstOrDefault(ChangedCode.IsMismatch) is { } mismatch)
        {
            await DropTurnAsync(wire.CompletionToken, mismatch);
            return;
        }

        var response = Read(wire.CompletionToken, WorkKind.Turn, () => WorkerActions.EventsOf(wire));
        List<WorkflowEvent> events = [];
        foreach (var item in response.Events)
        {
            var isCommit = item is { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Commit };
            events.Add(isCommit ? await _commits.PrepareAsync(item, call) : item);
        }

#pragma warning disable CS0612 // The protocol has deprecated chunks, but released workers send them.
        await _responses.RecordAsync(response with { Events = events }, wire.ChunkIndex ?? 0, isLast: !wire.IsPartial);
#pragma warning restore CS0612
    }

    /// <summary>The rules of release 0.6 would fail the instance. While they apply, the turn is given back instead.</summary>
    private Task DropTurnAsync(string token, WorkflowFailure mismatch)
    {
        var end = new WorkflowEvent(WorkflowEventKind.Ended) { Status = WorkflowStatus.Failed, Failure = mismatch };
        return replica.Formats.Agreed >= WorkflowStore.RevisedFormat
            ? _responses.RecordAsync(new(TokenOf(token), WorkKind.Turn, [end]))
            : AbandonAsync(token, WorkKind.Turn, ProtocolValues.ToWire(mismatch)!);
    }

    private Task CompleteActivityAsync(P.ActivityResponse wire, HttpContext call) =>
        _responses.RecordAsync(Read(wire.CompletionToken, WorkKind.Activity, () => WorkerActions.EventsOf(wire)));

    private Task CompleteEntityAsync(P.EntityBatchResult wire, HttpContext call) => wire.FailureDetails is { } failure
        ? AbandonAsync(wire.CompletionToken, WorkKind.Entity, failure)
        : _responses.RecordAsync(Read(wire.CompletionToken, WorkKind.Entity, () => WorkerActions.EventsOf(wire)));

    private Task AbandonAsync(string token, WorkKind kind, P.TaskFailureDetails failure)
    {
        var reason = $"{failure.ErrorType}: {failure.ErrorMessage}";
        return _responses.SubmitAsync(new AbandonWork(TokenOf(token), kind, reason[..Math.Min(reason.Length, WorkflowNames.MaxLength)]));
    }
}
