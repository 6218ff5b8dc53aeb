using System.Runtime.CompilerServices;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics.Streams.Commands;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Grpc.Core;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// Runs the decisions that one turn asks for, before the worker sends the turn. The SDK's response has only the actions that the history
/// lacks, so a recorded step never gets here again.
/// <code>
/// orchestrator   calls the commit's activity with a DecisionInput
/// this class     loads, decides, and replaces that input with the commit and the result
/// the cluster    applies the commit if the streams are unchanged, and records the result or the conflict in the same entry
/// orchestrator   gets the result; after a conflict, it calls the activity again
/// </code>
/// Dispose of it when the cluster has the turn, so that the next commit to the same streams can decide.
/// </summary>
internal sealed class TurnDecisions(ClusterCalls calls, CancellationToken cancellation) : IDisposable
{
    /// <summary>Marks the action of a decision, so that it cannot be left out silently.</summary>
    private const string Tag = "actorcluster.undecided";

    /// <summary>The history has the result twice: with the commit, and as the step's outcome.</summary>
    private const int MaxResultLength = 64 << 10;

    /// <summary>Half of a turn's default timeout. A load may take longer.</summary>
    private static readonly TimeSpan MaxDecisionTime = TimeSpan.FromSeconds(30);

    /// <summary>Compares keys by reference, as <see cref="CommitChecks"/> does.</summary>
    private static readonly ConditionalWeakTable<string, Tuple<DecisionInput, DataConverter>> ByInput = [];

    private IDisposable? _turnAtStreams;

    public static TaskOptions Options => new(null, new Dictionary<string, string> { [Tag] = "" });

    /// <summary>Remembers the decision, if any, from which the converter has made an activity's input.</summary>
    public static void Note(object? value, string? input, DataConverter values)
    {
        if (input is not null && value is object[] and [DecisionInput decision])
        {
            ByInput.AddOrUpdate(input, new(decision, values));
        }
    }

    /// <param name="response">Gets the outcomes.</param>
    /// <param name="mayWait">Whether the turn may wait behind other commits to its streams.</param>
    /// <returns>False if it would have to wait. The response must not be sent then.</returns>
    /// <exception cref="RpcException">A stream cannot be read now. The turn must run again.</exception>
    /// <exception cref="InvalidOperationException">A stream cannot be folded, or an input is not the converter's string.</exception>
    public async Task<bool> TryRunAsync(P.OrchestratorResponse response, bool mayWait)
    {
        var steps = response.Actions.Select(action => action.ScheduleTask).Where(task => task?.Tags.ContainsKey(Tag) == true).ToList();
        if (steps.Count == 0)
        {
            return true;
        }

        var outcomes = await DecideAllAsync(steps, response.InstanceId).ConfigureAwait(false);
        var streams = outcomes.SelectMany(outcome => outcome.Streams).ToList();
        var queues = calls.State.Get<StreamQueues>();
        if (streams.Count > 0 && (steps.Exists(step => DecisionOf(step).Item1.HasLost) || queues.IsBusy(streams)))
        {
            if (!mayWait)
            {
                return false;
            }

            _turnAtStreams = await queues.EnterAsync(streams, calls.Clock, cancellation).ConfigureAwait(false);
            outcomes = await DecideAllAsync(steps, response.InstanceId).ConfigureAwait(false);
        }

        foreach (var (step, outcome) in steps.Zip(outcomes))
        {
            step.Input = outcome.Input;
            step.Tags.Remove(Tag);
        }

        return true;
    }

    public void Dispose() => _turnAtStreams?.Dispose();

    private static Tuple<DecisionInput, DataConverter> DecisionOf(P.ScheduleTaskAction step) =>
        ByInput.TryGetValue(step.Input ?? "", out var found)
            ? found
            : throw new InvalidOperationException(
                $"the decision cannot run: an interceptor or a converter has replaced the input of '{step.Name}'");

    private static string InputOf(DecidedCommitBody decided) => Encoding.UTF8.GetString(Json.Of(new { decided }).Span);

    private static bool IsOutage(Exception failure) =>
        failure is ActorClusterException { Code: ErrorCodes.Unavailable or ErrorCodes.TooManyRequests };

    /// <summary>A failed load is no refusal. The workflow would act on it, such as by refunding an order that it could not read.</summary>
    private static void RequireLoads(AtomicCommit commit, string instanceId)
    {
        if (commit.Loads!.Failure is not { } failure)
        {
            return;
        }

        var problem = $"a decision of workflow instance '{instanceId}' cannot load its stream, and will run again: {failure.Message}";
        if (IsOutage(failure))
        {
            throw new RpcException(new(StatusCode.Unavailable, problem, failure));
        }

        throw new InvalidOperationException(problem, failure);
    }

    private Task<Outcome[]> DecideAllAsync(List<P.ScheduleTaskAction> steps, string instanceId) =>
        Task.WhenAll(steps.Select(step => DecideAsync(step, instanceId)));

    private async Task<Outcome> DecideAsync(P.ScheduleTaskAction step, string instanceId)
    {
        var (decision, values) = DecisionOf(step);
        var headers = CommitChecks.HeadersOf(step);
        var commit = new AtomicCommit { Loads = new(calls, cancellation), HeadersOfParts = () => headers };
        object? result = null;
        var filling = commit.FillInFunctionAsync(async filled => result = await decision.Decide(filled).ConfigureAwait(false));
        await RequireEndAsync(filling, commit.Loads, step.Name, instanceId).ConfigureAwait(false);
        try
        {
            await filling.ConfigureAwait(false);
        }
        catch (ActorClusterException outage) when (IsOutage(outage))
        {
            var message = $"a decision of workflow instance '{instanceId}' will run again: {outage.Message}";
            throw new RpcException(new(StatusCode.Unavailable, message, outage));
        }
        catch (Exception refusal) when (refusal is not OutOfMemoryException)
        {
            RequireLoads(commit, instanceId);
            return new(InputOf(new(Refusal: DecisionRefusedException.TextOf(refusal))), Streams: []);
        }

        RequireLoads(commit, instanceId);
        var problem = await CommitChecks.ProblemOfAsync(commit, isGuarded: true, headers, calls, cancellation).ConfigureAwait(false);
        return problem is null ? Write(commit, result, values) : new(CommitChecks.InputThatFails(problem), Streams: []);
    }

    /// <summary>A function that awaits its workflow's context never ends, because the turn waits for the function.</summary>
    private async Task RequireEndAsync(Task filling, CommitLoads loads, string step, string instanceId)
    {
        do
        {
            await filling.WaitAsync(MaxDecisionTime, calls.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!filling.IsCompleted && loads.IsRunning);

        if (!filling.IsCompleted)
        {
            throw new InvalidOperationException(
                $"step '{step}' of workflow instance '{instanceId}' has not decided within {MaxDecisionTime.TotalSeconds} s. "
                + "Its function must not await the workflow's context; slow work belongs in an activity");
        }
    }

    private Outcome Write(AtomicCommit commit, object? result, DataConverter values)
    {
        try
        {
            var written = result is null ? null : values.Serialize(result);
            if (written?.Length > MaxResultLength)
            {
                var problem = $"the decision's result has {written.Length} characters, and at most {MaxResultLength} are recorded";
                return new(CommitChecks.InputThatFails(problem), Streams: []);
            }

            return new(InputOf(new(CommitInput.MessageOf(commit, calls.Values), written)), commit.DecidedStreams);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            // The application's converters and getters throw all kinds.
            return new(CommitChecks.InputThatFails($"the decision's result or commit cannot be written: {cause.Message}"), Streams: []);
        }
    }

    /// <param name="Input">What the cluster gets as the step's input.</param>
    /// <param name="Streams">The streams that it appends to.</param>
    private sealed record Outcome(string Input, List<StreamName> Streams);
}
