using ActorCluster.Core.Events.Chunks;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// Tells, without reading a chunk, which indexed events of a topic a backup surely has. Only a loss removes an event that has a row in
/// the index. Other gaps have no rows: compaction ends before a topic is indexed, and aborted records are never indexed.
/// </summary>
/// <param name="first">The topic's first offset.</param>
/// <param name="lostThrough">Its <see cref="EventLog.LostThrough"/>.</param>
internal sealed class WrittenOffsets(long first, long lostThrough)
{
    /// <summary>In order.</summary>
    private readonly List<OffsetRange> _doubtful = [];

    public void NoteLost(OffsetRange range) => _doubtful.Add(range);

    public void NoteGapsIn(OffsetRange range)
    {
        if (range.First <= lostThrough)
        {
            _doubtful.Add(range);
        }
    }

    public bool Contains(long offset)
    {
        var next = _doubtful.FirstIndexWith(offset, static range => range.Last);
        return offset >= first && (next == _doubtful.Count || offset < _doubtful[next].First);
    }
}
