using System.Diagnostics.CodeAnalysis;

namespace ActorCluster.Workflows;

/// <summary>How a wait for several signals has ended: with one of them, or because its time has passed.</summary>
public sealed class FirstSignal
{
    private readonly object? _value;

    internal FirstSignal(WorkflowSignal? signal, object? value)
    {
        Signal = signal;
        _value = value;
    }

    /// <summary>The signal or the state that has ended the wait; null if it has timed out.</summary>
    public WorkflowSignal? Signal { get; }

    /// <summary>Whether the time has passed before any of the signals arrived.</summary>
    public bool HasTimedOut => Signal is null;

    /// <summary>Whether the wait has taken this signal. If so, <paramref name="value"/> is its value.</summary>
    public bool Is<T>(WorkflowSignal<T> signal, [MaybeNullWhen(false)] out T value)
    {
        ArgumentNullException.ThrowIfNull(signal);
        var isTaken = Signal is WorkflowSignal<T> taken && taken.Name.Equals(signal.Name, StringComparison.OrdinalIgnoreCase);
        value = isTaken ? (T)_value! : default;
        return isTaken;
    }

    /// <summary>Whether this state has ended the wait. If so, <paramref name="value"/> is what it has selected.</summary>
    public bool Is<T>(StateSignal<T> state, [MaybeNullWhen(false)] out T value)
    {
        var isMet = Is(state);
        value = isMet ? (T)_value! : default;
        return isMet;
    }

    /// <summary>Whether this signal or state has ended the wait.</summary>
    public bool Is(WorkflowSignal signal)
    {
        ArgumentNullException.ThrowIfNull(signal);
        return signal is INamedSignal named
            ? named.Name.Equals((Signal as INamedSignal)?.Name, StringComparison.OrdinalIgnoreCase)
            : signal == Signal;
    }

    /// <summary>Returns the signal's name, or "timed out".</summary>
    public override string ToString() => Signal?.ToString() ?? "timed out";
}
