using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows.Waits;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>A state of an aggregate, as one side of a <c>WaitForFirstSignalAsync</c>. <c>WorkflowSignal.When</c> makes it.</summary>
public class StateSignal : WorkflowSignal
{
    private readonly StateCondition _condition;
    private readonly Func<object?, DeclaredValue> _select;

    internal StateSignal(StateCondition condition, Func<object?, DeclaredValue> select)
    {
        _condition = condition;
        _select = select;
    }

    /// <summary>Names the aggregate's class and key.</summary>
    public override string ToString() => $"a state of {_condition.Aggregate.Name} '{_condition.Key}'";

    /// <returns>The wait, and its task. The result of that is null after a timeout.</returns>
    internal (StateWait Wait, Task<FirstSignal?> Outcome) Begin(TaskOrchestrationContext context, DateTime deadline)
    {
        var wait = new StateWait(_condition, _select, deadline);
        return (wait, RunAsync(wait, context));
    }

    private protected virtual Task<FirstSignal?> RunAsync(StateWait wait, TaskOrchestrationContext context) =>
        OutcomeOfAsync(wait.RunAsync<object?>(context));

    private protected async Task<FirstSignal?> OutcomeOfAsync<TResult>(Task<WaitResult<TResult>> running) =>
        await running is { HasTimedOut: false } met ? new(this, met.Value) : null;
}

/// <summary>A <see cref="StateSignal"/> whose value is a part of the state that has met its condition.</summary>
/// <typeparam name="TResult">Is recorded like an activity's result.</typeparam>
public sealed class StateSignal<TResult> : StateSignal
{
    internal StateSignal(StateCondition condition, Func<object?, DeclaredValue> select)
        : base(condition, select)
    {
    }

    private protected override Task<FirstSignal?> RunAsync(StateWait wait, TaskOrchestrationContext context) =>
        OutcomeOfAsync(wait.RunAsync<TResult>(context));
}
