using ActorCluster.Client;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Legacy.Canceling;
using ActorCluster.Workflows.Steps;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Runs the application's orchestrators under the rules of their instances. The code's calls pass through up to three contexts of ours:
/// <code>
/// code → WatchedContext → CancelableContext, once the instance is canceled → StepContext → the SDK's context
/// </code>
/// </summary>
internal sealed class WorkflowRuns(HeldWork work, FailureLog log, WorkerValues values, IServiceProvider host)
{
    public ITaskOrchestrator Around(ITaskOrchestrator code) => new Runner(this, code);

    private async Task<object?> RunAsync(ITaskOrchestrator code, TaskOrchestrationContext sdk, object? ticket)
    {
        var turn = work.Redeem<RunningTurn>(ticket);
        HeldItem.Current = turn;
        turn.Values = values;
        var input = values.Converter.Deserialize(turn.Start!.Input, code.InputType);
        TaskOrchestrationContext context = new StepContext(sdk, turn, input);
        var run = turn.IsCanceled ? CanceledRunOf(turn, context) : null;
        if (run is not null)
        {
            context = new CancelableContext(context, run);
        }

        if (!turn.Earlier.HasUnwatchedCode)
        {
            turn.Watch = new(() => NoteLeft(turn), new(SpaceOfHost));
            context = new WatchedContext(context, turn.Watch, new(context, values.Converter, new(turn.Request)));
        }

        try
        {
            var output = await (run is null ? code.RunAsync(context, input) : run.RunAsync(() => code.RunAsync(context, input)));
            values.Check(turn, new(output, code.OutputType));
            return output;
        }
        catch (Exception failure)
        {
            turn.Thrown = new(failure, IsNew: !sdk.IsReplaying);
            if (run is null)
            {
                turn.Watch?.DropTimers();
            }

            throw;
        }
        finally
        {
            turn.Watch?.NoteEndOfCode();
            turn.Waits.HasCodeEnded = true;
        }
    }

    private void NoteLeft(RunningTurn turn)
    {
        log.Stalled(turn, TurnWatch.LeftTurn);
        work.Stalls.Add(turn, TurnWatch.LeftTurn);
    }

    private string SpaceOfHost() => HostCluster.In(host)?.Client?.Calls.OwnSpace ?? SpaceScope.Default;

    private static CanceledRun CanceledRunOf(RunningTurn turn, TaskOrchestrationContext sdk)
    {
        if (EarlierCanceledRun.StepsOf(turn.Request) is { } steps)
        {
            return new EarlierCanceledRun(sdk, steps);
        }

        return turn.Earlier.RunsOnAfterCancel ? new CanceledRun(sdk) : new CleanupOnlyRun(sdk, new(turn.Request));
    }

    private sealed class Runner(WorkflowRuns runs, ITaskOrchestrator code) : ITaskOrchestrator
    {
        public Type InputType => typeof(RawValue);

        public Type OutputType => code.OutputType;

        public Task<object?> RunAsync(TaskOrchestrationContext context, object? input) => runs.RunAsync(code, context, input);
    }
}
