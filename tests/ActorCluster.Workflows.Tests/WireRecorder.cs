using System.Text;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Worker;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Grpc.Core.Interceptors;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>
/// Notes what passes between a worker and its node, below all of the worker's own code. It refuses early turns, which the node may drop.
/// The lines are ordered by instance and action, because timing decides which events share a turn.
/// </summary>
internal sealed class WireRecorder : Interceptor
{
    private readonly SortedSet<string> _lines = new(StringComparer.Ordinal);

    /// <summary>Whether the node gets each commit as a worker of release 0.12 sends it before it has heard of the log format.</summary>
    public bool SendsStepsAsInputs { get; init; }

    public List<string> Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation) =>
        ObservedStream<TResponse>.Around(continuation(request, context), received =>
        {
            if (received is P.WorkItem { ActivityRequest: { } call })
            {
                Note(call.OrchestrationInstance.InstanceId, call.TaskId, $"2 request {call.Name} {call.Input}{TextOf(call.Tags)}");
            }
        });

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        switch (request)
        {
            case Completions:
                throw new RpcException(new(StatusCode.Unimplemented, "no early turns"));
            case P.ActivityResponse result:
                Note(result.InstanceId, result.TaskId, $"3 result {result.Result ?? TextOf(result.FailureDetails)}");
                break;
            case P.OrchestratorResponse turn:
                turn.Actions.ToList().ForEach(action => Note(turn.InstanceId, action.Id, $"1 {TextOf(action)}"));
                foreach (var call in turn.Actions.Select(action => action.ScheduleTask).Where(call => SendsStepsAsInputs && IsStep(call)))
                {
                    call.Input = InputOf(call);
                }

                break;
        }

        return continuation(request, context);
    }

    private static string TextOf(P.OrchestratorAction action) => action switch
    {
        { ScheduleTask: { } call } => $"activity {call.Name} {call.Input ?? $"step {InputOf(call)}"}{TextOf(call.Tags)}",
        { CreateSubOrchestration: { } child } => $"child {child.Name} {child.InstanceId} {child.Input ?? "no input"}{TextOf(child.Tags)}",
        { SendEvent: { Instance.InstanceId: ['@', ..] } sent } => $"entity {sent.Instance.InstanceId} {sent.Data.Split(",\"id\"")[0]}",
        { SendEvent: { } sent } => $"event {sent.Name} to {sent.Instance.InstanceId} {sent.Data ?? "no data"}",
        { CompleteOrchestration: { } end } => $"end {end.OrchestrationStatus} {end.Result ?? "no output"}{TextOf(end.Tags)}",
        _ => $"{action.OrchestratorActionTypeCase}",
    };

    private static bool IsStep(P.ScheduleTaskAction? call) => call is { Input: null };

    /// <summary>The step in the form that <c>EarlierStepInputs</c> reads.</summary>
    private static string InputOf(P.ScheduleTaskAction call)
    {
        var step = StepCommit.Parser.ParseFrom(CommitAction.Parser.ParseFrom(call.ToByteArray()).Step);
        var commit = step.Commit?.ToByteString().ToBase64();
        object input = step switch
        {
            { HasProblem: true } => new { refusal = step.Problem },
            { HasRefusal: true } => new { decided = new { refusal = step.Refusal } },
            { HasResult: true } => new { decided = new { commit, result = step.Result == "" ? null : step.Result } },
            _ => new[] { commit },
        };
        return Encoding.UTF8.GetString(Json.Of(input).Span);
    }

    private static string TextOf(P.TaskFailureDetails? failure) =>
        failure is null ? "none" : $"{failure.ErrorType}: {failure.ErrorMessage}";

    private static string TextOf(MapField<string, string> tags) =>
        string.Concat(tags.OrderBy(tag => tag.Key, StringComparer.Ordinal).Select(tag => $" {tag.Key}={tag.Value}"));

    private void Note(string instanceId, int action, string text)
    {
        lock (_lines)
        {
            _lines.Add($"{instanceId} {action:00}.{text}".TrimEnd());
        }
    }
}
