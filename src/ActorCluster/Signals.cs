namespace ActorCluster;

/// <summary>
/// Wakes the callers that wait for news of a topic or a saga. A signal says only that something happened: the caller then reads the state.
/// A name takes memory only while it has callers. Safe for use by many threads at once.
/// </summary>
internal sealed class Signals
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedList<Signal>> _waiting = [];
    private volatile bool _isClosed;

    /// <summary>The node has stopped.</summary>
    public bool IsClosed => _isClosed;

    /// <summary>Comes with the next <see cref="Raise"/> of the name. Take it before reading the state, so that no news is missed.</summary>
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

    /// <summary>The node has stopped: all waits end, later ones too.</summary>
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

    /// <summary>One wait of one caller; dispose it if it is not awaited. The thread that raises it never runs the caller.</summary>
    internal sealed class Signal(Signals signals, string name) : IDisposable
    {
        private readonly TaskCompletionSource _raised = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public LinkedListNode<Signal>? Place { get; set; }

        public void Raise() => _raised.TrySetResult();

        /// <summary>Ends with the signal, or after a time that may be <see cref="Timeout.InfiniteTimeSpan"/>.</summary>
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
