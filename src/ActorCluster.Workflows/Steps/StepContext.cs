using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;

namespace ActorCluster.Workflows.Steps;

/// <summary>The lowest of our contexts. It makes each call a numbered <see cref="Step"/>.</summary>
/// <param name="sdk">The SDK's context, whose input is the turn's ticket.</param>
/// <param name="turn">Gets the steps.</param>
/// <param name="ownInput">The instance's input.</param>
internal sealed class StepContext(TaskOrchestrationContext sdk, RunningTurn turn, object? ownInput) : ForwardingContext(sdk)
{
    /// <summary>The SDK's runner of live executions cannot read all messages of entities.</summary>
    public override TaskOrchestrationEntityFeature Entities
    {
        get
        {
            turn.Live?.End();
            return Inner.Entities;
        }
    }

    public override T GetInput<T>() => (T)ownInput!;

    public override Task<T> CallActivityAsync<T>(TaskName name, object? input = null, TaskOptions? options = null)
    {
        if (input is TaskOptions && options is null)
        {
            return Inner.CallActivityAsync<T>(name, input, options); // The SDK refuses this mistake, which a step would hide.
        }

        var step = new Step(input as StepInput ?? new(input), ScopePart.Current);
        return Inner.CallActivityAsync<T>(name, step, OptionsOf(step, options));
    }

    /// <summary>Only a compensation's child gets its scope, so that a cancel spares it.</summary>
    public override Task<T> CallSubOrchestratorAsync<T>(TaskName orchestratorName, object? input = null, TaskOptions? options = null)
    {
        var step = new Step(new(input), ScopePart.Current is { IsCompensation: true } part ? part : null);
        return Inner.CallSubOrchestratorAsync<T>(orchestratorName, step, OptionsOf(step, options));
    }

    /// <summary>A timer that never fires takes no action, so it keeps no instance from ending.</summary>
    public override Task CreateTimer(DateTime fireAt, CancellationToken cancellationToken)
    {
        if (fireAt != DateTime.MaxValue || turn.Earlier.EndsInfiniteTimers)
        {
            return turn.Waits.Timers.Create(Inner, fireAt, turn.Values!.LongestTimer, cancellationToken);
        }

        var never = new TaskCompletionSource();
        cancellationToken.Register(() => never.TrySetCanceled(cancellationToken));
        return never.Task;
    }

    public override Task<T> WaitForExternalEvent<T>(string eventName, CancellationToken cancellationToken = default)
    {
        turn.AwaitedSignals.Add(eventName);
        return turn.Waits.Signals.Add(eventName, Inner.WaitForExternalEvent<T>(eventName, cancellationToken));
    }

    public override void SendEvent(string instanceId, string eventName, object payload) => Inner.SendEvent(instanceId, eventName, payload);

    /// <summary>A live execution would forget this in its next turn.</summary>
    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true)
    {
        turn.Live?.End();
        Inner.ContinueAsNew(newInput, preserveUnprocessedEvents);
    }

    /// <inheritdoc cref="ContinueAsNew(object?, bool)"/>
    public override void ContinueAsNew(ContinueAsNewOptions options)
    {
        turn.Live?.End();
        Inner.ContinueAsNew(options);
    }

    /// <summary>The SDK would give a retry handler its own context, whose calls would have no number.</summary>
    private TaskOptions OptionsOf(Step step, TaskOptions? options)
    {
        if (options?.Retry?.Handler is { } handler)
        {
            options = options with { Retry = new(retry => handler(retry with { OrchestrationContext = this })) };
        }

        return turn.Steps.Add(step, options);
    }
}
