using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;
using ActorCluster.Grpc;
using ActorCluster.Settings;
using Google.Protobuf;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>
/// Serves the three methods that complete work items. They accept larger messages than other methods: a fan-out can take several log
/// entries, and an oversized result must reach the rules to fail its activity.
/// </summary>
internal sealed class ResponseEndpoint(WorkResponses responses, IStepCommits commits, AccessGate gate)
{
    private const int MinMessageBytes = 64 << 20;

    private static readonly P.CompleteTaskResponse Done = new();

    public GrpcMethod CompleteTurn => Method(P.OrchestratorResponse.Parser, CompleteTurnAsync);

    public GrpcMethod CompleteActivity => Method(P.ActivityResponse.Parser, CompleteActivityAsync);

    public GrpcMethod CompleteEntity => Method(P.EntityBatchResult.Parser, CompleteEntityAsync);

    public static int MaxBytes(WorkflowSettings settings) => (int)Math.Max(MinMessageBytes, 2 * settings.Limits.MaxHistoryBytes);

    /// <exception cref="GrpcException">No node has issued this token.</exception>
    public static WorkToken TokenOf(string text) =>
        WorkToken.Parse(text) ?? throw new GrpcException(GrpcStatusCode.InvalidArgument, "the completion token is missing or malformed");

    /// <summary>Reads one completion of a batch. The inner task no longer uses the call, and ends when the log has the response.</summary>
    public async Task<Task> BeginAsync(Completion completion, UnaryCall call)
    {
        var following = ReadFollowingTurn(completion);
        if (completion.Activity.IsEmpty)
        {
            return await BeginTurnAsync(P.OrchestratorResponse.Parser.ParseFrom(completion.Turn), call, following);
        }

        var wire = P.ActivityResponse.Parser.ParseFrom(completion.Activity);
        var result = Read(wire.CompletionToken, WorkKind.Activity, () => WorkerActions.EventsOf(wire));
        var early = completion.Turn.IsEmpty ? null : await ReadEarlyTurnAsync(wire.CompletionToken, completion, call);
        return responses.RecordAsync(result with { NextTurn = early, TurnAfterCommit = early is null ? null : following });
    }

    private static GrpcMethod Method<T>(MessageParser<T> parser, Func<T, UnaryCall, Task> record)
        where T : IMessage<T> => async (message, call) =>
        {
            await record(message.Read(parser), call).WaitAsync(call.RequestAborted);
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

    /// <exception cref="GrpcException">No node has issued this value.</exception>
    private static HistoryMark BasisOf(Completion completion)
    {
        try
        {
            return FieldCoding.Decode(completion.EarlyBasis.Memory, HistoryMark.Read);
        }
        catch (FormatException)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, "the basis of an early turn is missing or malformed");
        }
    }

    /// <summary>The .NET worker fails an instance whose history it could not fetch. A workflow's own code makes no gRPC calls.</summary>
    private static P.TaskFailureDetails? BrokenCallIn(P.OrchestratorResponse wire) =>
        wire.Actions is [{ CompleteOrchestration.FailureDetails: { ErrorType: "Grpc.Core.RpcException" } broken }] ? broken : null;

    private Task CompleteTurnAsync(P.OrchestratorResponse wire, UnaryCall call) => BeginTurnAsync(wire, call, following: null).Unwrap();

#pragma warning disable CS0612 // The protocol has deprecated chunks, but released workers send them.
    private async Task<Task> BeginTurnAsync(P.OrchestratorResponse wire, UnaryCall call, IReadOnlyList<WorkflowEvent>? following)
    {
        if (BrokenCallIn(wire) is { } broken)
        {
            return AbandonAsync(wire.CompletionToken, WorkKind.Turn, broken);
        }

        // The actions of changed code are not even read, so that none of them can fail the instance by a limit.
        foreach (var action in wire.Actions)
        {
            if (ProtocolValues.ToCore(action.CompleteOrchestration?.FailureDetails) is { } failure && ChangedCode.IsMismatch(failure))
            {
                return DropTurnAsync(wire.CompletionToken, failure);
            }
        }

        var response = await ReadTurnAsync(wire.CompletionToken, wire, call);
        return responses.RecordAsync(response with { TurnAfterCommit = following }, wire.ChunkIndex ?? 0, isLast: !wire.IsPartial);
    }

    /// <summary>Returns null for a response that is left to an ordinary turn, such as one with an invalid action.</summary>
    private async Task<EarlyTurn?> ReadEarlyTurnAsync(string token, Completion completion, UnaryCall call)
    {
        var wire = P.OrchestratorResponse.Parser.ParseFrom(completion.Turn);
        var basis = BasisOf(completion);
        var isWhole = wire is { IsPartial: false, ChunkIndex: null or 0 };
        return isWhole && BrokenCallIn(wire) is null && await ReadTurnAsync(token, wire, call) is { Refusal: null } response
            ? new(basis, completion.EarlyUnixMs, response.Events)
            : null;
    }

    /// <summary>Returns null for a response that is left to an ordinary turn.</summary>
    private static List<WorkflowEvent>? ReadFollowingTurn(Completion completion)
    {
        if (completion.TurnAfterCommit.IsEmpty)
        {
            return null;
        }

        var wire = P.OrchestratorResponse.Parser.ParseFrom(completion.TurnAfterCommit);
        try
        {
            var events = WorkerActions.EventsOf(wire);
            return wire is { IsPartial: false, ChunkIndex: null or 0 } && events.TrueForAll(FollowingTurn.MayHave) ? events : null;
        }
        catch (FormatException)
        {
            return null; // The ordinary turn reports it.
        }
    }
#pragma warning restore CS0612

    private async Task<CompleteWork> ReadTurnAsync(string token, P.OrchestratorResponse wire, UnaryCall call)
    {
        var response = Read(token, WorkKind.Turn, () => WorkerActions.EventsOf(wire));
        var tasks = new Queue<P.ScheduleTaskAction>(wire.Actions.Select(action => action.ScheduleTask).Where(NamedCommits.IsCommit));
        List<WorkflowEvent> events = [];
        foreach (var item in response.Events)
        {
            var isCommit = item is { Kind: WorkflowEventKind.ActivityScheduled, Name: WorkflowNames.Commit };
            events.Add(isCommit ? await commits.PrepareAsync(item, tasks.Dequeue(), call) : await AuthorizeWaitAsync(item, call));
        }

        return response with { Events = events };
    }

    /// <summary>A wait for a state tells when its stream changes, so it needs the permission to read that. Other events pass.</summary>
    private async ValueTask<WorkflowEvent> AuthorizeWaitAsync(WorkflowEvent action, UnaryCall call)
    {
        if (StateWaits.StreamOf(action) is not { } stream)
        {
            return action;
        }

        try
        {
            await gate.CheckAsync(call, caller =>
            {
                caller.Require(Core.Auth.KeyAccess.Read, NamedPermissions.Named($"+topics/{stream.Topic}"));
                return default;
            });
            return action;
        }
        catch (AccessRefusedException refusal) when (refusal.Code == GrpcStatusCode.PermissionDenied)
        {
            return action with { Failure = WorkflowFailure.Permanent("permission_denied", refusal.Detail ?? refusal.Message) };
        }
    }

    private Task DropTurnAsync(string token, WorkflowFailure mismatch)
    {
        var end = new WorkflowEvent(WorkflowEventKind.Ended) { Status = WorkflowStatus.Failed, Failure = mismatch };
        return responses.RecordAsync(new(TokenOf(token), WorkKind.Turn, [end]));
    }

    private Task CompleteActivityAsync(P.ActivityResponse wire, UnaryCall call) =>
        responses.RecordAsync(Read(wire.CompletionToken, WorkKind.Activity, () => WorkerActions.EventsOf(wire)));

    private Task CompleteEntityAsync(P.EntityBatchResult wire, UnaryCall call) => wire.FailureDetails is { } failure
        ? AbandonAsync(wire.CompletionToken, WorkKind.Entity, failure)
        : responses.RecordAsync(Read(wire.CompletionToken, WorkKind.Entity, () => WorkerActions.EventsOf(wire)));

    private Task AbandonAsync(string token, WorkKind kind, P.TaskFailureDetails failure)
    {
        var reason = $"{failure.ErrorType}: {failure.ErrorMessage}";
        return responses.SubmitAsync(new AbandonWork(TokenOf(token), kind, reason[..Math.Min(reason.Length, WorkflowNames.MaxLength)]));
    }
}
