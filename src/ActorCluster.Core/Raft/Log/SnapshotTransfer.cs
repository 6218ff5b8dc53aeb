namespace ActorCluster.Core.Raft.Log;

/// <summary>
/// A leader's progress in sending one snapshot to one member. One chunk is in flight at a time, and the member's reply gives the offset of
/// the next chunk. A reply may be stale or a duplicate, so only a reply whose offset differs from that of the chunk in flight triggers the
/// next chunk. For example, with chunks of 10 bytes and the chunk at 20 in flight: the reply "next is 30" sends the chunk at 30; "next is
/// 20" repeats an earlier reply and sends nothing; "next is 0" means that the member has started over.
/// </summary>
/// <param name="snapshot">The snapshot to send.</param>
internal sealed class SnapshotTransfer(SnapshotInfo snapshot)
{
    /// <summary>After this many unanswered retries in a row, a newer snapshot is sent instead, if there is one.</summary>
    private const int MaxRetries = 4;

    private const int MaxPauseElectionTimeouts = 16;
    private const int MaxRestartPauseElectionTimeouts = 8;

    /// <summary>After a skip, the member may need only one batch. The chunks then grow again from this size.</summary>
    private const int BytesAfterSkip = 80 << 10;

    private long _maxBytes = int.MaxValue;
    private long _sentEnd;
    private int _restarts;
    private int _waitedTicks;
    private int _pauseTicks;
    private int _retries;
    private bool _isStarted;
    private bool _isInFlight;

    public SnapshotInfo Snapshot => snapshot;

    /// <summary>The offset of the chunk in flight, or the transfer's end once all chunks are sent.</summary>
    public long Offset { get; private set; }

    /// <summary>
    /// Whether a newer snapshot may replace this one: either no chunk has been sent yet, or several chunks in a row went unanswered and the
    /// file may have been deleted.
    /// </summary>
    public bool MayBeReplaced => !_isStarted || _retries >= MaxRetries;

    public void Tick() => _waitedTicks++;

    /// <summary>A member that has fallen silent before its first reply gets the snapshot that is the newest when it returns.</summary>
    public void MemberIsSilent() => _isStarted &= Offset > 0;

    /// <summary>Whether a chunk should be sent now: none is in flight, or the reply is overdue.</summary>
    public bool IsDue(RaftOptions options) => !_isInFlight || TicksUntilDue(options) <= 0;

    public int TicksUntilDue(RaftOptions options) => _isInFlight ? _pauseTicks - _waitedTicks : 0;

    /// <summary>
    /// Returns the next chunk, without its data, which the shell fills in. Each retry doubles the wait for the reply, so that retries do
    /// not congest a slow link.
    /// </summary>
    /// <param name="term">The leader's term.</param>
    /// <param name="bytes">The chunk's length, unless fewer bytes remain.</param>
    /// <param name="options">The Raft options.</param>
    public SnapshotChunk NextChunk(Term term, int bytes, RaftOptions options)
    {
        _isStarted = true;
        if (_isInFlight)
        {
            _retries++;
        }

        _pauseTicks = _isInFlight
            ? Math.Min(2 * _pauseTicks, MaxPauseElectionTimeouts * options.MaxElectionTimeoutTicks)
            : options.MinElectionTimeoutTicks;
        _isInFlight = true;
        _waitedTicks = 0;
        var length = (int)Math.Min(Math.Min(bytes, _maxBytes), snapshot.EndOffset - Offset);
        _sentEnd = Offset + length;
        return new SnapshotChunk(term, snapshot, Offset, length, ReadOnlyMemory<byte>.Empty);
    }

    /// <summary>Handles the member's reply, which gives the offset that it needs next.</summary>
    public void Answered(SnapshotReply reply, RaftOptions options)
    {
        if (reply.Snapshot != snapshot.Id)
        {
            return;
        }

        var next = reply.Next;
        if (next == Offset)
        {
            // The file is readable, but the member is too busy for the chunk. A newer snapshot would only make it start over.
            _retries = 0;
            return;
        }

        if (next < 0 || next > snapshot.EndOffset)
        {
            return;
        }

        // A member replies to a retry at once, even while it indexes or checks its files. Further chunks wait in its heap until it is done.
        var mayBeBusy = _retries > 0;
        var hasSkipped = next - _sentEnd > BytesAfterSkip / 2;
        _maxBytes = hasSkipped || mayBeBusy ? BytesAfterSkip : Math.Min(2 * _maxBytes, int.MaxValue);
        Offset = next;
        _retries = 0;

        // Offset zero means that the member has started over, perhaps because this file is damaged.
        _isStarted = next > 0;

        // At the end there is nothing left to send. The member verifies the checksum, and the leader asks again only if that takes too
        // long.
        _isInFlight = next == snapshot.EndOffset;
        _waitedTicks = 0;
        _pauseTicks = options.MinElectionTimeoutTicks;
        if (next == 0 && ++_restarts > 1)
        {
            // The member's disk may be full. Without a pause the whole snapshot would be sent several times a second.
            _isInFlight = true;
            _pauseTicks *= Math.Min(_restarts, MaxRestartPauseElectionTimeouts);
        }
    }
}
