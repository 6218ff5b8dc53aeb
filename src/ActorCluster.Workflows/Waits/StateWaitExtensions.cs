using ActorCluster.Client;
using ActorCluster.Workflows.Waits;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>
/// Steps that wait until an aggregate meets a condition. The worker looks at the current state, and again after each change of its stream.
/// A state that comes and goes between two looks is missed. The outcome is recorded once, and a replay never looks again.
/// </summary>
/// <remarks>
/// They need a worker of <see cref="WorkflowServices.AddWorkflows"/>. The functions run outside the
/// orchestrator, as those of <see cref="DecisionExtensions"/> do: they must not use the context, and what they capture must not change.
/// </remarks>
public static class StateWaitExtensions
{
    /// <summary>Waits until an aggregate meets a condition.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <exception cref="DecisionRefusedException">A function has thrown a refusal.</exception>
    public static Task WaitUntilAsync<T>(this TaskOrchestrationContext context, object id, Func<T?, bool> condition)
        where T : class => context.WaitUntilAsync(id, condition, Deadlines.None);

    /// <summary>Waits for a limited time until an aggregate meets a condition.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <param name="timeout">Zero looks once, and <see cref="Timeout.InfiniteTimeSpan"/> sets no limit.</param>
    /// <returns>False if a look after the deadline has found the condition false.</returns>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool})" path="/exception"/>
    public static Task<bool> WaitUntilAsync<T>(this TaskOrchestrationContext context, object id, Func<T?, bool> condition, TimeSpan timeout)
        where T : class => context.WaitUntilAsync(id, condition, Deadlines.After(context, timeout));

    /// <summary>Waits until an aggregate meets a condition, at most until a time in UTC.</summary>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool}, TimeSpan)" path="/returns|/exception"/>
    public static async Task<bool> WaitUntilAsync<T>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, DateTime deadline)
        where T : class => !(await context.WaitUntilAsync<T, object?>(id, condition, static _ => null, deadline)).HasTimedOut;

    /// <summary>Waits until an aggregate meets a condition, and returns a part of that state.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <typeparam name="TResult">Is recorded like an activity's result.</typeparam>
    /// <param name="context">The orchestrator's context.</param>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <param name="select">Gets the state that has met the condition, and picks what the workflow needs to know.</param>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool})" path="/exception"/>
    public static async Task<TResult> WaitUntilAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, Func<T?, TResult> select)
        where T : class => (await context.WaitUntilAsync(id, condition, select, Deadlines.None)).Value;

    /// <summary>Waits for a limited time until an aggregate meets a condition, and returns a part of that state.</summary>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool})" path="/exception"/>
    public static Task<WaitResult<TResult>> WaitUntilAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, Func<T?, TResult> select, TimeSpan timeout)
        where T : class => context.WaitUntilAsync(id, condition, select, Deadlines.After(context, timeout));

    /// <summary>Waits until an aggregate meets a condition, at most until a time in UTC, and returns a part of that state.</summary>
    /// <inheritdoc cref="WaitUntilAsync{T}(TaskOrchestrationContext, object, Func{T, bool})" path="/exception"/>
    public static Task<WaitResult<TResult>> WaitUntilAsync<T, TResult>(
        this TaskOrchestrationContext context, object id, Func<T?, bool> condition, Func<T?, TResult> select, DateTime deadline)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(select);
        return StateWait.Of(id, condition, select).RunAsync<TResult>(context, deadline);
    }
}
