namespace ActorCluster.Replication.Requests;

/// <summary>
/// Numbers that are never used twice at one node, even after a restart. They begin at the start time in milliseconds, times about four
/// million, so a node would have to use four million per millisecond to reach the numbers of its next start. Thread-safe.
/// </summary>
internal sealed class RequestIds(long startedAtUnixMs)
{
    private long _last = startedAtUnixMs << 22;

    /// <summary>Reserves <paramref name="count"/> consecutive numbers, and returns the first.</summary>
    public long Take(int count) => Interlocked.Add(ref _last, count) - count + 1;
}
