using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// Limits a leader's uncommitted bulk commands, because a small write commits only after all entries before it. The limit follows the
/// fastest commit: a near majority gets one megabyte at a time, and one that is 15 ms away gets four.
/// </summary>
internal sealed class BulkPace(ITimeProvider clock)
{
    private const int StepBytes = 1 << 20;
    private const int MaxSteps = 8;

    private static readonly TimeSpan StepTime = TimeSpan.FromMilliseconds(5);

    private readonly Queue<(LogIndex Last, long BulkBytes, TimeSpan At)> _batches = [];
    private TimeSpan? _fastest;
    private long _bytes;

    public void Appended(LogIndex last, long bulkBytes)
    {
        _batches.Enqueue((last, bulkBytes, clock.HighResMonotonicClock));
        _bytes += bulkBytes;
    }

    public void Committed(LogIndex index)
    {
        while (_batches.TryPeek(out var batch) && batch.Last <= index)
        {
            _bytes -= _batches.Dequeue().BulkBytes;
            var took = clock.HighResMonotonicClock - batch.At;
            _fastest = _fastest < took ? _fastest : took;
        }
    }

    /// <summary>Whether a bulk command may join a batch that has <paramref name="taken"/> bytes of them. One alone always may.</summary>
    public bool HasRoomFor(long taken, int size)
    {
        var steps = Math.Min(MaxSteps, 1 + (long)(_fastest.GetValueOrDefault() / StepTime));
        return _bytes + taken == 0 || _bytes + taken + size <= steps * StepBytes;
    }
}
