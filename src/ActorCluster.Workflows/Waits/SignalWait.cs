using System.Runtime.CompilerServices;

namespace ActorCluster.Workflows;

/// <summary>
/// A wait for a signal. Await it at once. It is no <see cref="Task"/>, because a wait that loses a <c>Task.WhenAny</c> stays open, and
/// takes a signal that the code never sees. To race signals, states and a timeout, call <c>WaitForFirstSignalAsync</c>.
/// </summary>
/// <typeparam name="T">The wait's result.</typeparam>
public sealed class SignalWait<T>
{
    private readonly Lazy<Task<T>> _wait;

    internal SignalWait(Task<T> wait) => _wait = new(wait);

    /// <param name="begin">Is called at the first <c>await</c>.</param>
    internal SignalWait(Func<Task<T>> begin) => _wait = new(begin);

    /// <summary>The compiler calls this for an <c>await</c>.</summary>
    public TaskAwaiter<T> GetAwaiter() => _wait.Value.GetAwaiter();
}
