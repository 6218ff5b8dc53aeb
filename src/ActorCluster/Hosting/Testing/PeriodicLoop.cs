using System.Diagnostics;
using System.Reflection;

namespace ActorCluster.Testing;

/// <summary>The loop around a <see cref="PeriodicTimer"/>. Only that timer's private state shows when the loop waits again.</summary>
internal sealed class PeriodicLoop
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly Type? State = typeof(PeriodicTimer).GetNestedType("State", BindingFlags.NonPublic);
    private static readonly FieldInfo? ActiveWait = State?.GetField("_activeWait", Private);
    private static readonly FieldInfo? Signaled = State?.GetField("_signaled", Private);

    private readonly object _state;
    private long? _wokenAt;

    private PeriodicLoop(object state) => _state = state;

    /// <summary>Null for the state of any other timer, and if the runtime has renamed the fields.</summary>
    public static PeriodicLoop? Of(object? state) =>
        ActiveWait is not null && Signaled is not null && state?.GetType() == State ? new(state!) : null;

    /// <summary>Called before each tick. A tick that nobody waits for wakes nothing.</summary>
    public void BeforeTick() => _wokenAt = IsWaiting() ? Stopwatch.GetTimestamp() : _wokenAt;

    /// <param name="patience">How long a loop counts as working. One that ends without disposing of its timer gives no sign.</param>
    public bool IsWorking(TimeSpan patience) => _wokenAt is { } at && Stopwatch.GetElapsedTime(at) <= patience && !IsWaiting();

    private bool IsWaiting()
    {
        lock (_state)
        {
            return ActiveWait!.GetValue(_state) is true && Signaled!.GetValue(_state) is false;
        }
    }
}
