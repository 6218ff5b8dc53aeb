using System.Diagnostics;
using System.Reflection;

namespace ActorCluster.Hosting.Testing;

/// <summary>The loop around a <see cref="PeriodicTimer"/>. Only that timer's private state shows when the loop waits again.</summary>
internal sealed class PeriodicLoop
{
    private readonly object _state;
    private readonly FieldInfo _activeWait;
    private readonly FieldInfo _signaled;
    private long? _wokenAt;

    /// <param name="state">The state that a <see cref="PeriodicTimer"/> gives its timer.</param>
    /// <exception cref="NotSupportedException">This version of .NET keeps that state in other fields.</exception>
    public PeriodicLoop(object? state)
    {
        _activeWait = FlagOf(state, "_activeWait");
        _signaled = FlagOf(state, "_signaled");
        _state = state!;
    }

    /// <summary>Null for the callback of any other timer.</summary>
    public static PeriodicLoop? Of(TimerCallback callback, object? state) => IsOfTimer(callback.Method.DeclaringType) ? new(state) : null;

    /// <summary>Called before each tick. A tick that nobody waits for wakes nothing.</summary>
    public void BeforeTick() => _wokenAt = IsWaiting() ? Stopwatch.GetTimestamp() : _wokenAt;

    /// <param name="patience">How long a loop counts as working. One that ends without disposing of its timer gives no sign.</param>
    public bool IsWorking(TimeSpan patience) => _wokenAt is { } at && Stopwatch.GetElapsedTime(at) <= patience && !IsWaiting();

    private static bool IsOfTimer(Type? type) => type is not null && (type == typeof(PeriodicTimer) || IsOfTimer(type.DeclaringType));

    private static FieldInfo FlagOf(object? state, string name)
    {
#pragma warning disable RS0030 // No public member tells whether code waits for a tick. An unknown runtime fails below.
        var flag = state?.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic);
#pragma warning restore RS0030
        if (flag?.FieldType != typeof(bool))
        {
            throw new NotSupportedException(
                $"the test clock cannot follow a PeriodicTimer on .NET {Environment.Version}: update ActorCluster, or use Task.Delay");
        }

        return flag;
    }

    private bool IsWaiting()
    {
        lock (_state)
        {
            return _activeWait.GetValue(_state) is true && _signaled.GetValue(_state) is false;
        }
    }
}
