namespace ActorCluster.Client.Wire.Batching;

/// <summary>
/// Chooses the stream for each call to one endpoint. A stream opens in the background when calls overlap, and its successor opens while
/// it still has room. Without a stream, as behind a proxy that refuses it, calls are sent alone. Thread-safe.
/// </summary>
internal sealed class CallStreams(string endpoint, HttpMessageInvoker http)
{
    /// <summary>Only calls of the same period overlap, so that a long poll does not make a lone call look concurrent.</summary>
    private const int PeriodMs = 100;

    /// <summary>Beyond this many overlapping calls, waiting for a stream to open costs less than a request for each.</summary>
    private const int MaxCallsAlone = 16;

    private readonly Lock _gate = new();
    private Period _period = new();
    private CallStream? _current;
    private CallStream? _next;

    /// <summary>No call waits for an endpoint whose last stream has failed to open.</summary>
    private bool _hasFailed;

    /// <summary>Dispose of the result when the call has ended.</summary>
    public Ticket Begin()
    {
        lock (_gate)
        {
            if (Environment.TickCount64 >= _period.EndsAtMs)
            {
                _period = new();
            }

            return new(Choose(overlapping: _period.Enter()), _period);
        }
    }

    private CallStream? Choose(int overlapping)
    {
        ReviewNext();
        if (overlapping > 1 && _current is not { IsRetired: false, IsHalfUsed: false })
        {
            _next ??= new(endpoint, Endpoints.ToUri(endpoint), http);
        }

        if (_current is { IsRetired: false })
        {
            return _current;
        }

        return overlapping > MaxCallsAlone && !_hasFailed ? _next : null;
    }

    private void ReviewNext()
    {
        if (_next is { IsAccepted: true })
        {
            _current?.Retire();
            _current = _next;
            _next = null;
            _hasFailed = false;
        }
        else if (_next is { IsExpired: true })
        {
            _next = null;
            _hasFailed = true;
        }
        else if (_next is { HasFailedToOpen: true })
        {
            _hasFailed = true; // It stays until it expires, which is the pause before the next try.
        }
        else if (_next is { IsRetired: true })
        {
            _next = null; // A burst has filled it while it opens.
        }
    }

    /// <param name="Carrier">Null if the call is to be sent alone.</param>
    /// <param name="Began">Counts the call.</param>
    internal readonly record struct Ticket(ICallCarrier? Carrier, Period? Began) : IDisposable
    {
        public void Dispose() => Began?.Leave();
    }

    /// <summary>Counts the unfinished calls that began within it.</summary>
    internal sealed class Period
    {
        private int _calls;

        public long EndsAtMs { get; } = Environment.TickCount64 + PeriodMs;

        public int Enter() => Interlocked.Increment(ref _calls);

        public void Leave() => Interlocked.Decrement(ref _calls);
    }
}
