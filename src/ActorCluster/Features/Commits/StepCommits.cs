using System.Text;
using System.Text.Json;
using ActorCluster.Access;
using ActorCluster.Admission;
using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Legacy.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Workflows;
using ActorCluster.Events.Routes;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Workflows.Protocol;
using Google.Protobuf;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Commits;

/// <summary>
/// Does for the commit of a workflow's step what admission does for a command: syntax, permissions and capacity. The history keeps
/// the commit as JSON, which is also the input that a plain SDK sends.
/// </summary>
/// <param name="checks">Those of every commit.</param>
/// <param name="gate">Checks the worker's permissions.</param>
/// <param name="commands">Decodes the commit.</param>
/// <param name="capacity">Says whether it has room.</param>
internal sealed class StepCommits(CommitChecks checks, AccessGate gate, IClientCommands commands, NodeCapacity capacity) : IStepCommits
{
    /// <summary>The name of the space; null for the default space.</summary>
    public string? Space { get; init; }

    public async ValueTask<WorkflowEvent> PrepareAsync(WorkflowEvent action, P.ScheduleTaskAction wire, UnaryCall call)
    {
        try
        {
            var (step, input) = Read(wire);
            action = action with { Data = input, Tags = TagsOf(action, step) };
            if (step.HasRefusal || step.HasProblem)
            {
                return step.HasRefusal
                    ? action with { Failure = ProtocolValues.FailureOfStep(wire, ErrorCodes.Refused, step.Refusal) }
                    : Failed(ErrorCodes.Invalid, step.Problem);
            }

            var commit = step.Commit ?? new();
            if (Array.Find(CommitParts.All, part => !part.IsOpenToSteps && part.ItemsIn(commit).Count > 0) is { } closed)
            {
                throw new BadRequestException($"a workflow's commit cannot have \"{closed.Field.JsonName}\": do that in an activity");
            }

            checks.Check(commit, mayBeEmpty: step.HasResult);
            action = action with { Data = input ?? $"[{Encoding.UTF8.GetString(CommitJson.Of(commit).Span)}]" };
            await gate.CheckAsync(call, caller => CommitChecks.AuthorizeAsync(caller, commit));
            return Admit(action, MessageOf(commit, action, call));
        }
        catch (Exception wrong)
            when (wrong is BadRequestException or FormatException or InvalidProtocolBufferException or ArgumentException)
        {
            return Failed(ErrorCodes.Invalid, wrong.Message);
        }
        catch (JsonException wrong)
        {
            return Failed(ErrorCodes.Invalid, $"the commit is not JSON: {wrong.Message}");
        }
        catch (AccessRefusedException refusal) when (refusal.Code == GrpcStatusCode.PermissionDenied)
        {
            return Failed(ErrorCodes.PermissionDenied, refusal.Detail ?? refusal.Message);
        }

        WorkflowEvent Failed(string code, string message) => action with { Failure = WorkflowFailure.Permanent(code, message) };
    }

    /// <returns>The step, and the input if that is the commit's JSON.</returns>
    private static (StepCommit Step, string? Input) Read(P.ScheduleTaskAction wire)
    {
        if (wire.Input is null && CommitAction.Parser.ParseFrom(wire.ToByteArray()).Step is { IsEmpty: false } typed)
        {
            return (StepCommit.Parser.ParseFrom(typed), null);
        }

        // The .NET SDK puts an activity's input into an array.
        var body = JsonElement.Parse(wire.Input ?? "");
        body = body.ValueKind == JsonValueKind.Array && body.GetArrayLength() == 1 ? body[0] : body;
        if (body.ValueKind == JsonValueKind.Object && JsonBodies.Optional(body, "refusal") is not null)
        {
            return (new() { Problem = JsonBodies.Text(body, "refusal") }, null);
        }

        return EarlierStepInputs.Read(body) is { } earlier ? (earlier, null) : (new() { Commit = CommitBodies.Read(body) }, wire.Input);
    }

    /// <summary>The commit is the node's own object here, so the step's headers go straight into it.</summary>
    private static byte[] MessageOf(CommitRequest commit, WorkflowEvent action, UnaryCall call)
    {
        if (HeaderTags.Read(action.Tags) is { } headers)
        {
            new AddedHeaders(headers, passOn: []).AddTo(commit);
        }

        var trace = Core.TraceContext.Parse(action.Trace?.Parent, action.Trace?.State);
        var message = CommitChecks.Complete(commit, RequiredLog.OfCachedStates(call), trace).ToByteArray();
        CommitChecks.RequireKnown(message);
        return message;
    }

    private WorkflowEvent Admit(WorkflowEvent action, byte[] message)
    {
        if (!commands.TryParse(CommandBytes.Join(atUnixMs: 0, [(LogKind.Commit, message)]), out var command, out var refusal))
        {
            throw new BadRequestException(refusal.Failure.Message);
        }

        if (capacity.ProblemOf(command) is { } problem)
        {
            return action with { Failure = new(ErrorCodes.NoSpace, problem) };
        }

        return action with { Commit = new CommitMessage(message) };
    }

    /// <summary>Only a node sets these two tags.</summary>
    private Dictionary<string, string>? TagsOf(WorkflowEvent action, StepCommit step)
    {
        var tags = action.Tags?.ToDictionary() ?? [];
        tags.Remove(WorkflowTags.Space);
        tags.Remove(WorkflowTags.CommitResult);
        if (Space is not null)
        {
            tags[WorkflowTags.Space] = Space;
        }

        if (step.HasResult)
        {
            tags[WorkflowTags.CommitResult] = step.Result;
        }

        return tags.Count == 0 ? null : tags;
    }
}
