using ActorCluster.Client;
using ActorCluster.Workflows.Waits;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>
/// Steps that wait until an aggregate meets a condition. The worker tests the current state, and then the state after each event. The first
/// that meets the condition ends the wait, even if it does not last. The outcome is recorded once, and a replay never looks again.
/// </summary>
/// <remarks>
/// They need a worker of <see cref="WorkflowServices.AddWorkflows"/>. The functions run outside the orchestrator, and what they capture
/// must not change. If one asks the context for the time or a step, its instance waits for a fix.
/// </remarks>
public static class StateWaitExtensions
{
    /// <summary>Waits until an aggregate meets a condition.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <param name="cancellation">Closes the wait. Only the orchestrator's own code may cancel it, as for a timer.</param>
    /// <exception cref="DecisionRefusedException">A function has thrown a refusal.</exception>
    /// <exception cref="OperationCanceledException">The wait was closed.</exception>
    public static Task WaitUntilAsync<T>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, CancellationToken cancellation = default)
        where T : class => context.WaitUntilAsync(id, condition, Deadlines.None, cancellation);

    /// <summary>Waits for a limited time until an aggregate meets a condition.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <param name="timeout">Zero looks once, and <see cref="Timeout.InfiniteTimeSpan"/> sets no limit.</param>
    /// <param name="cancellation">Closes the wait.</param>
    /// <returns>False if no state has met the condition, up to a look after the deadline.</returns>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool}, CancellationToken)" path="/exception"/>
    public static Task<bool> WaitUntilAsync<T>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, TimeSpan timeout,
        CancellationToken cancellation = default)
        where T : class => context.WaitUntilAsync(id, condition, Deadlines.After(context, timeout), cancellation);

    /// <summary>Waits until an aggregate meets a condition, at most until a time. That must be in UTC or local.</summary>
    /// <returns>False if no state has met the condition, up to a look after the deadline.</returns>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool}, CancellationToken)" path="/exception"/>
    public static Task<bool> WaitUntilAsync<T>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, DateTime deadline,
        CancellationToken cancellation = default)
        where T : class => RunAsync(
            context, WaitOf<T, object?>(id, condition, static _ => null, deadline), (WaitResult<object?> end) => !end.HasTimedOut,
            cancellation);

    /// <summary>Waits until an aggregate meets a condition, and returns a part of that state.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <typeparam name="TResult">Is recorded like an activity's result.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <param name="select">Gets the state that has met the condition, and picks what the workflow needs to know.</param>
    /// <param name="cancellation">Closes the wait.</param>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool}, CancellationToken)" path="/exception"/>
    public static Task<TResult> WaitUntilAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, Func<T?, TResult> select,
        CancellationToken cancellation = default)
        where T : class =>
        RunAsync(context, WaitOf(id, condition, select, Deadlines.None), (WaitResult<TResult> end) => end.Value, cancellation);

    /// <summary>Waits for a limited time until an aggregate meets a condition, and returns a part of that state.</summary>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool}, CancellationToken)" path="/exception"/>
    public static Task<WaitResult<TResult>> WaitUntilAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, Func<T?, TResult> select, TimeSpan timeout,
        CancellationToken cancellation = default)
        where T : class => context.WaitUntilAsync(id, condition, select, Deadlines.After(context, timeout), cancellation);

    /// <summary>Waits until an aggregate meets a condition, at most until a UTC or local time, and returns a part of it.</summary>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool}, CancellationToken)" path="/exception"/>
    public static Task<WaitResult<TResult>> WaitUntilAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, Func<T?, TResult> select, DateTime deadline,
        CancellationToken cancellation = default)
        where T : class => RunAsync(context, WaitOf(id, condition, select, deadline), (WaitResult<TResult> end) => end, cancellation);

    private static StateWait WaitOf<T, TResult>(object id, Func<T?, bool> condition, Func<T?, TResult> select, DateTime deadline)
        where T : class => new(StateCondition.Of(id, condition), StateWait.Selecting(select), deadline);

    private static Task<TOutcome> RunAsync<TResult, TOutcome>(
        TaskOrchestrationContext context, StateWait wait, Func<WaitResult<TResult>, TOutcome> outcomeOf, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(context);
        return wait.CloseAt(async () => outcomeOf(await wait.RunAsync<TResult>(context)), cancellation);
    }
}
