using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;

namespace ActorCluster.Workflows;

/// <summary>A <see cref="WorkflowSignal{T}"/> with any kind of value, so that one wait can name several.</summary>
public abstract class WorkflowSignal
{
    private protected WorkflowSignal()
    {
    }

    internal abstract string EventName { get; }

    internal abstract Task<object?> ReceiveAsync(TaskOrchestrationContext context, CancellationToken cancellation);

    /// <returns>Null if the value is unreadable, and an operator has dropped it.</returns>
    internal abstract Task<FirstSignal?> ConvertAsync(WatchedContext context, string? text);
}

/// <summary>
/// Declares an external event once for its senders and its workflow, so that a misspelled name or a wrong value does not compile:
/// <c>public static readonly WorkflowSignal&lt;bool&gt; Approved = new("approved");</c>
/// </summary>
/// <typeparam name="T">The event's value.</typeparam>
public sealed class WorkflowSignal<T> : WorkflowSignal
{
    /// <param name="name">The event's name in histories, and for senders in other languages.</param>
    public WorkflowSignal(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Name = name;
    }

    /// <summary>The event's name.</summary>
    public string Name { get; }

    internal override string EventName => Name;

    /// <summary>Returns the name.</summary>
    public override string ToString() => Name;

    internal override async Task<object?> ReceiveAsync(TaskOrchestrationContext context, CancellationToken cancellation) =>
        await context.WaitForExternalEvent<T>(Name, cancellation);

    internal override async Task<FirstSignal?> ConvertAsync(WatchedContext context, string? text) =>
        await context.ConvertSignalAsync<T>(Name, text) is (true, var value) ? new(this, value) : null;
}
