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

    /// <summary>The signal that the wait has taken; null if it has timed out.</summary>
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

    /// <summary>Returns the signal's name, or "timed out".</summary>
    public override string ToString() => Signal?.ToString() ?? "timed out";
}
