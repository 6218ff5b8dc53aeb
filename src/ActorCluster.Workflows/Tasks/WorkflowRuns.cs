using ActorCluster.Client;
using ActorCluster.Workflows.Canceling;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Legacy.Canceling;
using ActorCluster.Workflows.Live;
using ActorCluster.Workflows.Steps;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker.Shims;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Runs the application's orchestrators under the rules of their instances. The code's calls pass through up to three contexts of ours:
/// <code>
/// code → WatchedContext → CancelableContext, once the instance is canceled → StepContext → the SDK's context
/// </code>
/// </summary>
internal sealed class WorkflowRuns(HeldWork work, FailureLog log, WorkerValues values, IServiceProvider host)
{
    /// <summary>What the SDK's runner needs to make the same contexts as its worker.</summary>
    private IServiceProvider SessionServices => field ??= new ServiceCollection()
        .AddSingleton(new DurableTaskShimFactory(values.Options, host.GetService<ILoggerFactory>())).BuildServiceProvider();

    public ITaskOrchestrator Around(ITaskOrchestrator code) =>
        new Runner(code.OutputType, (sdk, ticket) => BeginAsync(code, sdk, work.Redeem<RunningTurn>(ticket)));

    private Task<object?> BeginAsync(ITaskOrchestrator code, TaskOrchestrationContext sdk, RunningTurn turn)
    {
        if (turn.Live is not { } live)
        {
            return RunAsync(code, sdk, turn);
        }

        live.Run(new Runner(code.OutputType, (session, _) => RunAsync(code, session, turn)), SessionServices);
        return StandIn.EndLike(turn, sdk);
    }

    private async Task<object?> RunAsync(ITaskOrchestrator code, TaskOrchestrationContext sdk, RunningTurn turn)
    {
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
            turn.Watch = new(() => NoteLeft(turn), new(SpaceOfHost), turn.Live);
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
            turn.Live?.End();
            turn.Watch?.NoteEndOfCode();
            turn.Waits.NoteEndOfCode();
        }
    }

    private void NoteLeft(RunningTurn turn)
    {
        turn.Live?.End();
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

    private sealed class Runner(Type outputType, Func<TaskOrchestrationContext, object?, Task<object?>> run) : ITaskOrchestrator
    {
        public Type InputType => typeof(RawValue);

        public Type OutputType => outputType;

        public Task<object?> RunAsync(TaskOrchestrationContext context, object? input) => run(context, input);
    }
}
