namespace ActorCluster.Keys.Protocol;

/// <summary>
/// Tells whether the client of a keep-alive stream waits for each response. The first renewal is urgent, as with etcd's
/// <c>KeepAliveOnce</c>, and so is one that directly follows the last response. A client that renews by a timer pauses between its
/// renewals, or sends several at once. Thread-safe.
/// </summary>
internal sealed class RenewalUrgency(TimeProvider time)
{
    private readonly Lock _gate = new();
    private long? _answeredAt;
    private bool _isInFlight;
    private bool _hasOverlapped;

    /// <returns>Whether the renewal that has just arrived is urgent.</returns>
    public bool NoteRequest()
    {
        lock (_gate)
        {
            _hasOverlapped |= _isInFlight;
            _isInFlight = true;
            var hasPaused = _answeredAt is { } answeredAt && time.GetElapsedTime(answeredAt) >= LeaseRenewals.Gathering;
            return !_hasOverlapped && !hasPaused;
        }
    }

    /// <summary>Call it before the response is sent.</summary>
    public void NoteResponse()
    {
        lock (_gate)
        {
            _isInFlight = false;
            _answeredAt = time.GetTimestamp();
        }
    }
}
