namespace ActorCluster.Services;

/// <summary>
/// How long none of an instance's calls have arrived. It has no clock: the <see cref="ServiceBoard"/> adds only the time in which the
/// cluster could have heard the instance. Thread-safe.
/// </summary>
internal sealed class Silence
{
    private long _ms;
    private long _timeoutMs;

    public long Ms => Volatile.Read(ref _ms);

    /// <summary>0 if the instance never loses its work.</summary>
    public long TimeoutMs { get => Volatile.Read(ref _timeoutMs); set => Volatile.Write(ref _timeoutMs, value); }

    public bool HasExpired => TimeoutMs > 0 && Ms >= TimeoutMs;

    public void Break() => Volatile.Write(ref _ms, 0);

    public void Add(long ms) => Interlocked.Add(ref _ms, ms);
}
