using ActorCluster.Access;
using ActorCluster.Admission;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using ActorCluster.Events;
using ActorCluster.Events.Routes;
using ActorCluster.Grpc;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Reads the input of a commit's activity.</summary>
/// <param name="json">The input.</param>
/// <param name="logId">See <see cref="RequiredLog.OfCachedStates"/>.</param>
/// <exception cref="FormatException">The text is not a commit. The message names the place.</exception>
internal delegate TurnCommit CommitReader(string json, ulong logId);

/// <summary>The comparisons of <paramref name="Keys"/> are the conditions. The history keeps <paramref name="Json"/>.</summary>
internal sealed record TurnCommit(
    TxnRequest Keys, IReadOnlyList<RequireStreamVersion> Streams, IReadOnlyList<Publish> Batches, string Json)
{
    /// <summary>The result of the commit's decisions; empty for none. Null: the step returns revision and offsets.</summary>
    public string? Result { get; init; }

    /// <summary>Why a decision has refused; null if none has.</summary>
    public string? Refusal { get; init; }
}

/// <summary>Does for an <see cref="WorkflowNames.Commit"/> what admission does for a command: syntax, permissions and capacity.</summary>
internal sealed class CommitActions(
    CommitReader read, AccessGate gate, IClientCommands commands, NodeCapacity capacity, RequestSettings limits)
{
    /// <summary>The name of the space; null for the default space.</summary>
    public string? Space { get; init; }

    /// <summary>Gives the action its commit, or the failure that the workflow will get.</summary>
    /// <param name="action">The scheduled activity.</param>
    /// <param name="call">The worker's call, whose permissions count.</param>
    public async ValueTask<WorkflowEvent> PrepareAsync(WorkflowEvent action, UnaryCall call)
    {
        try
        {
            var commit = read(action.Data ?? "", RequiredLog.OfCachedStates(call));
            var (keys, streams, batches, json) = commit;
            action = action with { Data = json, Tags = TagsOf(action, commit) };
            if (commit.Refusal is { } refused)
            {
                return action with { Failure = WorkflowFailure.Permanent(Client.ErrorCodes.Refused, refused) };
            }

            if (Client.Wire.HeaderTags.Read(action.Tags) is { } headers)
            {
                batches = WithHeaders(batches, new(headers, passOn: []));
            }

            if (Core.TraceContext.Parse(action.Trace?.Parent, action.Trace?.State) is { } trace)
            {
                batches = [.. batches.Select(batch => batch with { Trace = batch.Trace ?? trace })];
            }

            WireOperation[] operations =
                [new() { Txn = keys }, .. batches.Select(batch => new WireOperation { Publish = EventsTranslation.ToWire(batch) })];
            await gate.CheckAsync(call, caller => AuthorizeAsync(caller, operations, streams));
            var conditions = RequireStreamVersion.CountTowardLimit(streams);
            if (ProblemOfRoom([operations[0], .. batches.Select(TopicService.OperationOf)], conditions) is { } problem)
            {
                return action with { Failure = new("no_space", problem) };
            }

            var txn = KvTranslation.ToCore(keys);
            var (puts, deletes) = (txn.Success.OfType<Put>(), txn.Success.OfType<DeleteRange>());
            return action with { Commit = new(txn.Compares, [.. puts], [.. deletes], batches) { StreamConditions = streams } };
        }
        catch (FormatException wrong)
        {
            return action with { Failure = WorkflowFailure.Permanent("invalid", wrong.Message) };
        }
        catch (AccessRefusedException refusal) when (refusal.Code == Client.Wire.GrpcStatusCode.PermissionDenied)
        {
            return action with { Failure = WorkflowFailure.Permanent("permission_denied", refusal.Detail ?? refusal.Message) };
        }
    }

    /// <summary>A wait for a state tells when its stream changes, so it needs the permission to read that. Other events pass.</summary>
    public async ValueTask<WorkflowEvent> AuthorizeWaitAsync(WorkflowEvent action, UnaryCall call)
    {
        if (StateWaits.StreamOf(action) is not { } stream)
        {
            return action;
        }

        try
        {
            await gate.CheckAsync(call, caller => AuthorizeAsync(caller, [], [new(stream.Topic, stream.Key, Version: 0)]));
            return action;
        }
        catch (AccessRefusedException refusal) when (refusal.Code == Client.Wire.GrpcStatusCode.PermissionDenied)
        {
            return action with { Failure = WorkflowFailure.Permanent("permission_denied", refusal.Detail ?? refusal.Message) };
        }
    }

    private static Publish[] WithHeaders(IReadOnlyList<Publish> batches, AddedHeaders headers)
    {
        return [.. batches.Select(batch => batch with { Events = [.. batch.Events.Select(AddTo)] })];

        NewEvent AddTo(NewEvent each) => each with { Headers = headers.Beside(each.Headers) };
    }

    private static async ValueTask AuthorizeAsync(Caller caller, WireOperation[] operations, IReadOnlyList<RequireStreamVersion> streams)
    {
        foreach (var stream in streams)
        {
            caller.Require(Core.Auth.KeyAccess.Read, NamedPermissions.Named($"+topics/{stream.Topic}"));
        }

        foreach (var operation in operations)
        {
            await caller.AuthorizeAsync(operation);
        }
    }

    /// <summary>Only a node sets these two tags.</summary>
    private Dictionary<string, string>? TagsOf(WorkflowEvent action, TurnCommit commit)
    {
        var tags = action.Tags?.ToDictionary() ?? [];
        tags.Remove(WorkflowTags.Space);
        tags.Remove(WorkflowTags.CommitResult);
        if (Space is not null)
        {
            tags[WorkflowTags.Space] = Space;
        }

        if (commit.Result is not null)
        {
            tags[WorkflowTags.CommitResult] = commit.Result;
        }

        return tags.Count == 0 ? null : tags;
    }

    private string? ProblemOfRoom(WireOperation[] operations, int streamConditions)
    {
        var (keys, most) = (operations[0].Txn, limits.MaxOperations);
        if (keys.Compare.Count + streamConditions > most || keys.Success.Count > most)
        {
            throw new FormatException(
                $"a commit has at most {most} each of conditions and key writes: see actorcluster.requests.max-operations");
        }

        return commands.TryParse(CommandBytes.Of(operations), out var command, out var refusal)
            ? capacity.ProblemOf(command)
            : throw new FormatException(refusal.Failure.Message);
    }
}
