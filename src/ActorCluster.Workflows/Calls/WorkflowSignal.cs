using ActorCluster.Client;
using ActorCluster.Workflows.Tasks;
using ActorCluster.Workflows.Waits;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>A signal that is sent to an instance by its name.</summary>
internal interface INamedSignal
{
    string Name { get; }

    Task<object?> ReceiveAsync(TaskOrchestrationContext context, CancellationToken cancellation);

    /// <returns>Null if the value is unreadable, and an operator has dropped it.</returns>
    Task<FirstSignal?> ConvertAsync(WatchedContext context, string? text);
}

/// <summary>A <see cref="WorkflowSignal{T}"/> with any kind of value, or a state of an aggregate. One wait can name several.</summary>
public abstract class WorkflowSignal
{
    private protected WorkflowSignal()
    {
    }

    /// <summary>A state that <c>WaitForFirstSignalAsync</c> awaits as <c>WaitUntilAsync</c> would.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    public static StateSignal When<T>(object id, Func<T?, bool> condition)
        where T : class => new(StateCondition.Of(id, condition), StateWait.Selecting<T, object?>(static _ => null));

    /// <summary>A state that <c>WaitForFirstSignalAsync</c> awaits, and of which it returns a part.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <typeparam name="TResult">Is recorded like an activity's result.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="condition">Gets null for a stream without events, also after an erasure.</param>
    /// <param name="select">Gets the state that has met the condition, and picks what the workflow needs to know.</param>
    public static StateSignal<TResult> When<T, TResult>(object id, Func<T?, bool> condition, Func<T?, TResult> select)
        where T : class => new(StateCondition.Of(id, condition), StateWait.Selecting(select));
}

/// <summary>
/// Declares an external event once for its senders and its workflow, so that a misspelled name or a wrong value does not compile:
/// <c>public static readonly WorkflowSignal&lt;bool&gt; Approved = new("approved");</c>
/// </summary>
/// <typeparam name="T">The event's value.</typeparam>
public sealed class WorkflowSignal<T> : WorkflowSignal, INamedSignal
{
    /// <param name="name">The event's name in histories, and for senders in other languages.</param>
    public WorkflowSignal(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Name = name;
    }

    /// <summary>The event's name.</summary>
    public string Name { get; }

    /// <summary>Returns the name.</summary>
    public override string ToString() => Name;

    async Task<object?> INamedSignal.ReceiveAsync(TaskOrchestrationContext context, CancellationToken cancellation) =>
        await context.WaitForExternalEvent<T>(Name, cancellation);

    async Task<FirstSignal?> INamedSignal.ConvertAsync(WatchedContext context, string? text) =>
        await context.ConvertSignalAsync<T>(Name, text) is (true, var value) ? new(this, value) : null;
}
