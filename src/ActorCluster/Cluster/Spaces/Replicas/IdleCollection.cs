namespace ActorCluster.Spaces.Replicas;

/// <summary>
/// Returns the memory of stopped replicas to the operating system once all of them sleep. An idle process allocates too little for the
/// runtime to do that by itself.
/// </summary>
internal sealed class IdleCollection
{
    private const int MinSleepers = 20;
    private const long QuietMs = 5000;

    /// <summary>The collection blocks the process, for a time that grows with the heap.</summary>
    private const long MaxHeapBytes = 256 << 20;

    private readonly HashSet<ulong> _woken = [];
    private long _dueMs;

    public void Tick(IEnumerable<HostedSpace> spaces, long nowMs)
    {
        foreach (var awake in spaces.Where(hosted => hosted.Replica is not null))
        {
            _woken.Add(awake.Space.Layout.Group);
            _dueMs = nowMs + QuietMs;
        }

        if (_woken.Count >= MinSleepers && nowMs >= _dueMs && GC.GetTotalMemory(false) <= MaxHeapBytes)
        {
            _woken.Clear();
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }
    }
}
