namespace ActorCluster.Core.Overload;

/// <summary>
/// The writes that wait for one window, oldest first. A burst or a stall may take most of the request timeout to clear. A backlog that
/// outlasts that is standing: waiting no longer helps, and writes are refused after half the timeout.
/// </summary>
internal sealed class WriteLane(TimeSpan timeout)
{
    private readonly LinkedList<QueuedWrite> _waiting = [];
    private TimeSpan _backlogSince;
    private TimeSpan _standingWait;

    /// <summary>How long an admitted write should take. It times out only if the log becomes twenty times slower.</summary>
    public TimeSpan Target => timeout / 20;

    public WriteWindow Window => field ??= new(Target);

    public QueuedWrite? Oldest => _waiting.First?.Value;

    public int Count => _waiting.Count;

    public long Bytes { get; private set; }

    private TimeSpan BurstWait => timeout * 0.8;

    public bool IsStanding(TimeSpan now) => Count > 0 && now - _backlogSince >= BurstWait;

    /// <summary>The age of the oldest write in a standing backlog; otherwise zero.</summary>
    public TimeSpan StandingDelay(TimeSpan now) => IsStanding(now) ? now - Oldest!.Since : TimeSpan.Zero;

    public bool HasExpired(TimeSpan now) => Count > 0 && now - Oldest!.Since >= (IsStanding(now) ? _standingWait : BurstWait);

    public void Add(QueuedWrite write, TimeSpan now)
    {
        if (Count == 0)
        {
            BeginBacklog(now);
        }

        write.Since = now;
        write.Place = _waiting.AddLast(write);
        Bytes += write.EntryBytes;
    }

    public void Remove(QueuedWrite write)
    {
        _waiting.Remove(write.Place!);
        write.Place = null;
        Bytes -= write.EntryBytes;
    }

    public void BeginBacklog(TimeSpan now)
    {
        _backlogSince = now;
        _standingWait = timeout / 2;
    }

    /// <summary>
    /// Shortens the wait for clients with short deadlines. If all give up after one second, the oldest write is always about to be
    /// canceled, and no client would see a success.
    /// </summary>
    public void NoteDeadline(TimeSpan waited)
    {
        if (waited >= 3 * Target && waited / 3 < _standingWait)
        {
            _standingWait = waited / 3;
        }
    }
}
