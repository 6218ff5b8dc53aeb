namespace ActorCluster.Upkeep;

/// <summary>The last complete backup that a replica has sent to a client since it started. Thread-safe.</summary>
internal sealed class LastDownload(TimeProvider time)
{
    private const long Never = long.MinValue;

    private long _beganAt = Never;

    public TimeSpan? Age => Volatile.Read(ref _beganAt) is not Never and var beganAt ? time.GetElapsedTime(beganAt) : null;

    public long Begin() => time.GetTimestamp();

    public void Complete(long beganAt) => Volatile.Write(ref _beganAt, beganAt);
}
