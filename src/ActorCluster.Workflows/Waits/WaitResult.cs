namespace ActorCluster.Workflows;

/// <summary>How a wait for a state has ended: with a value from that state, or because its time has passed.</summary>
/// <typeparam name="T">What the code has selected from the state.</typeparam>
public sealed class WaitResult<T>
{
    private readonly T _value;

    internal WaitResult(bool hasTimedOut, T value)
    {
        HasTimedOut = hasTimedOut;
        _value = value;
    }

    /// <summary>Whether no state has met the condition, up to a look after the deadline.</summary>
    public bool HasTimedOut { get; }

    /// <summary>What the code has selected from the state that met the condition.</summary>
    /// <exception cref="InvalidOperationException">The wait has timed out.</exception>
    public T Value => HasTimedOut ? throw new InvalidOperationException("the wait has timed out: check HasTimedOut first") : _value;

    /// <summary>Returns the value as text, or "timed out".</summary>
    public override string ToString() => HasTimedOut ? "timed out" : $"{_value}";
}
