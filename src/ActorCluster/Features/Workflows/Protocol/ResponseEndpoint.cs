using System.Buffers;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using ActorCluster.Workflows;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Grpc.DurableTask;

/// <summary>
/// Serves the three methods that complete work items. They accept larger messages than other methods: a fan-out can take several log
/// entries, and an oversized result must reach the rules to fail its activity.
/// </summary>
internal sealed class ResponseEndpoint
{
    public const string Service = "/TaskHubSidecarService/";

    private const int MinMessageBytes = 64 << 20;

    private static readonly P.CompleteTaskResponse Done = new();

    private readonly Replica _replica;
    private readonly WorkResponses _responses;
    private readonly CommitActions _commits;
    private readonly Dictionary<string, GrpcRead> _methods;
    private readonly GrpcEndpoint _endpoint;
    private readonly int _maxBytes;

    public ResponseEndpoint(Replica replica, AnswerLimit answers, CommitReader readCommit)
    {
        _replica = replica;
        _responses = new(replica.WorkflowService);
        _commits = new(replica, readCommit);
        _maxBytes = (int)Math.Max(MinMessageBytes, 2 * replica.Settings.Workflows.Limits.MaxHistoryBytes);
        _methods = new()
        {
            [$"{Service}CompleteOrchestratorTask"] = Method(() => P.OrchestratorResponse.Parser, CompleteTurnAsync),
            [$"{Service}CompleteActivityTask"] = Method(() => P.ActivityResponse.Parser, CompleteActivityAsync),
            [$"{Service}CompleteEntityTask"] = Method(() => P.EntityBatchResult.Parser, CompleteEntityAsync),
        };
        _endpoint = new(
            new Dictionary<string, GrpcMethod>(), _methods, _maxBytes, replica.Node.Uploads, answers, replica.System.Log,
                replica.Metrics.Grpc);
    }

    /// <exception cref="GrpcException">No node has issued this token.</exception>
    public static WorkToken TokenOf(string text) =>
        WorkToken.Parse(text) ?? throw new GrpcException(GrpcStatusCode.InvalidArgument, "the completion token is missing or malformed");

    public Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (!_methods.ContainsKey(context.Request.Path.Value ?? "") || !GrpcEndpoint.IsGrpc(context.Request))
        {
            return next(context);
        }

        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
        {
            body.MaxRequestBodySize = _maxBytes + GrpcClient.FrameHeaderSize;
        }

        return _endpoint.AnswerAsync(context);
    }

    /// <summary>The parser is loaded on first use, so that a node without workflows starts faster.</summary>
    private static GrpcRead Method<T>(Func<MessageParser<T>> parser, Func<T, HttpContext, Task> record)
        where T : IMessage<T>
    {
        return (ReadOnlySequence<byte> bytes, HttpContext call) =>
            new(ProtocolValues.ExplainAsync(AnswerAsync(parser().ParseFrom(bytes), call)));

        async Task<IMessage?> AnswerAsync(T response, HttpContext call)
        {
            await record(response, call).WaitAsync(call.RequestAborted);
            return Done;
        }
    }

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
        return _replica.Log.Admission.AgreedFormat >= WorkflowStore.RevisedFormat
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
