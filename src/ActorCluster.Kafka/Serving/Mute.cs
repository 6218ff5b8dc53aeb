namespace ActorCluster.Kafka.Serving;

/// <summary>
/// Throttles one connection in Kafka's way (KIP-219): a response names a pause, and no request is read until it is over. Thread-safe.
/// </summary>
internal sealed class Mute(TimeProvider time)
{
    /// <summary>Well below the clients' default request timeouts.</summary>
    private const int MaxMs = 5000;

    private readonly Lock _gate = new();
    private long _endMs = long.MinValue;

    public int LeftMs
    {
        get
        {
            var nowMs = time.NowMs;
            return (int)(Math.Max(Volatile.Read(ref _endMs), nowMs) - nowMs);
        }
    }

    public void LastAtLeast(TimeSpan pause)
    {
        lock (_gate)
        {
            _endMs = Math.Max(_endMs, time.NowMs + (long)Math.Min(pause.TotalMilliseconds, MaxMs));
        }
    }

    public Task WaitAsync(CancellationToken cancellation) =>
        LeftMs is > 0 and var left ? time.DelayAsync(left, cancellation) : Task.CompletedTask;
}
