namespace ActorCluster.Runtime;

/// <summary>
/// Wakes the callers that wait for a change to a topic or a saga. A signal says only that something happened; the caller then reads the
/// state. A name uses memory only while callers wait on it. Safe for use by many threads at once.
/// </summary>
internal sealed class Signals
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedList<Signal>> _waiting = [];
    private volatile bool _isClosed;

    /// <summary>Whether the node has stopped.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>
    /// Returns a signal that fires at the next <see cref="Raise"/> of the name. Get the signal before reading the state, so that no change
    /// is missed.
    /// </summary>
    public Signal Next(string name)
    {
        var signal = new Signal(this, name);
        lock (_gate)
        {
            if (_isClosed)
            {
                signal.Raise();
            }
            else
            {
                signal.Place = (_waiting[name] = _waiting.GetValueOrDefault(name) ?? []).AddLast(signal);
            }
        }

        return signal;
    }

    public void Raise(string name)
    {
        lock (_gate)
        {
            if (_waiting.Remove(name, out var signals))
            {
                foreach (var signal in signals)
                {
                    signal.Raise();
                }

                signals.Clear();
            }
        }
    }

    /// <summary>Ends all current and future waits. Called when the node has stopped.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            RaiseAll();
        }
    }

    public void RaiseAll()
    {
        lock (_gate)
        {
            _waiting.Keys.ToList().ForEach(Raise);
        }
    }

    private void Forget(string name, Signal signal)
    {
        lock (_gate)
        {
            if (signal.Place is { List: { } signals } place)
            {
                signals.Remove(place);
                if (signals.Count == 0)
                {
                    _waiting.Remove(name);
                }
            }
        }
    }

    /// <summary>
    /// One caller's wait. Dispose the signal if it is not awaited. The caller never continues on the thread that raises the signal.
    /// </summary>
    internal sealed class Signal(Signals signals, string name) : IDisposable
    {
        private readonly TaskCompletionSource _raised = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public LinkedListNode<Signal>? Place { get; set; }

        public void Raise() => _raised.TrySetResult();

        /// <summary>
        /// Waits for the signal, at most for <paramref name="atMost"/>, which may be <see cref="Timeout.InfiniteTimeSpan"/>.
        /// </summary>
        public async Task WaitAsync(TimeSpan atMost, TimeProvider time, CancellationToken cancellationToken)
        {
            using var used = this;
            if (!_raised.Task.IsCompleted)
            {
                using var limit = time.CreateTimer(static state => ((Signal)state!).Raise(), this, atMost, Timeout.InfiniteTimeSpan);
                using var cancelled = cancellationToken.Register(() => _raised.TrySetCanceled(cancellationToken));
                await _raised.Task;
            }
        }

        public void Dispose() => signals.Forget(name, this);
    }
}
