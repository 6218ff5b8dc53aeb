using ActorCluster.Client;
using ActorCluster.Workflows.Calls;
using ActorCluster.Workflows.Waits;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows;

/// <summary>Each way to send or await an external event, with a <see cref="WorkflowSignal{T}"/> in place of its name.</summary>
public static class SignalExtensions
{
    /// <summary>Waits for the signal, and returns its value. One that has arrived earlier counts.</summary>
    /// <remarks>Nothing could close a wait without a token, so that takes no signal until it is awaited.</remarks>
    public static SignalWait<T> WaitForExternalEvent<T>(
        this TaskOrchestrationContext context, WorkflowSignal<T> signal, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(context);
        var name = NameOf(signal);
        return cancellation.CanBeCanceled
            ? new(context.WaitForExternalEvent<T>(name, cancellation))
            : new(() => context.WaitForExternalEvent<T>(name, cancellation));
    }

    /// <summary>Waits for the signal for a limited time, and returns its value.</summary>
    /// <exception cref="OperationCanceledException">The time is over.</exception>
    public static SignalWait<T> WaitForExternalEvent<T>(this TaskOrchestrationContext context, WorkflowSignal<T> signal, TimeSpan timeout)
    {
        ArgumentNullException.ThrowIfNull(context);
        return new(context.WaitForExternalEvent<T>(NameOf(signal), timeout));
    }

    /// <summary>
    /// Waits for the first of several signals, or of states from <c>WorkflowSignal.When</c>. It takes only that one, and closes the other
    /// waits. A signal that has arrived earlier wins before any state, and among those, the first in the list.
    /// </summary>
    /// <exception cref="ArgumentException">There is no signal.</exception>
    public static SignalWait<FirstSignal> WaitForFirstSignalAsync(this TaskOrchestrationContext context, params WorkflowSignal[] signals) =>
        context.WaitForFirstSignalAsync(Timeout.InfiniteTimeSpan, signals);

    /// <summary>Waits for the first of several signals for a limited time. After a timeout, it takes none of them.</summary>
    /// <inheritdoc cref="WaitForFirstSignalAsync(TaskOrchestrationContext, WorkflowSignal[])" path="/exception"/>
    public static SignalWait<FirstSignal> WaitForFirstSignalAsync(
        this TaskOrchestrationContext context, TimeSpan timeout, params WorkflowSignal[] signals)
    {
        ArgumentNullException.ThrowIfNull(signals);
        if (signals.Length == 0 || signals.Contains(null))
        {
            throw new ArgumentException("give at least one signal, and no null", nameof(signals));
        }

        return new(new SignalChoice(context, [.. signals], Deadlines.After(context, timeout)).RunAsync());
    }

    /// <summary>Sends the signal to another instance. If that is missing or has ended, the leader logs that it is dropped.</summary>
    public static void SendEvent<T>(this TaskOrchestrationContext context, string instanceId, WorkflowSignal<T> signal, T value)
    {
        ArgumentNullException.ThrowIfNull(context);
        context.SendEvent(instanceId, NameOf(signal), TypedValues.InTurn(value)!);
    }

    /// <summary>Sends the signal to an instance that exists and has not ended.</summary>
    public static Task RaiseEventAsync<T>(
        this DurableTaskClient client, string instanceId, WorkflowSignal<T> signal, T value, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.RaiseEventAsync(instanceId, NameOf(signal), TypedValues.In(client, value), cancellation);
    }

    /// <summary>As <see cref="AtomicCommit.RaiseEvent"/>. Returns the commit.</summary>
    public static AtomicCommit RaiseEvent<T>(this AtomicCommit commit, string instanceId, WorkflowSignal<T> signal, T value)
    {
        ArgumentNullException.ThrowIfNull(commit);
        return commit.RaiseEvent(instanceId, NameOf(signal), TypedValues.In(commit, value));
    }

    /// <summary>As <see cref="AtomicCommit.RaiseEventIfRunning"/>. Returns the commit.</summary>
    public static AtomicCommit RaiseEventIfRunning<T>(this AtomicCommit commit, string instanceId, WorkflowSignal<T> signal, T value)
    {
        ArgumentNullException.ThrowIfNull(commit);
        return commit.RaiseEventIfRunning(instanceId, NameOf(signal), TypedValues.In(commit, value));
    }

    private static string NameOf<T>(WorkflowSignal<T> signal)
    {
        ArgumentNullException.ThrowIfNull(signal);
        return signal.Name;
    }
}
