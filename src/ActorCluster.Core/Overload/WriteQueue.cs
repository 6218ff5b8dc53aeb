namespace ActorCluster.Core.Overload;

/// <summary>
/// Decides when one node's writes enter one space's log. A write in the log cannot be taken back, so the excess waits here, where a
/// refusal is certain. Small writes overtake bulk ones, but no write overtakes a small one.
/// </summary>
/// <param name="timeout">The request timeout.</param>
internal sealed class WriteQueue(TimeSpan timeout)
{
    /// <summary>Keeps the log busy while further uploads arrive, with waits well below their limit.</summary>
    private const int WindowsOfUploads = 3;

    private readonly WriteLane _small = new(timeout);
    private readonly WriteLane _bulk = new(timeout);
    private RateMeter _writes = new(0);
    private RateMeter _bytes = new(0);
    private TimeSpan _shedsBulkUntil = TimeSpan.MinValue;

    /// <summary>A change forgets the debt under the earlier limit.</summary>
    public RateLimit Limit
    {
        get;
        set
        {
            if (field != value)
            {
                field = value;
                _writes = new(value.WritesPerSecond);
                _bytes = new(value.BytesPerSecond);
            }
        }
    }

    public int Count => _small.Count + _bulk.Count;

    public long Bytes => _small.Bytes + _bulk.Bytes;

    /// <returns>Whether the write is admitted at once. Otherwise it waits for <see cref="AdmitNext"/>.</returns>
    public bool Enter(QueuedWrite write, TimeSpan now)
    {
        if (Count == 0 && LaneOf(write).Window.HasRoom && !IsOverRate(now))
        {
            Admit(write, now);
            return true;
        }

        LaneOf(write).Add(write, now);
        return false;
    }

    /// <returns>Null if no write may enter the log now.</returns>
    public QueuedWrite? AdmitNext(TimeSpan now)
    {
        var isBulkOldest = _bulk.Oldest is { } bulk && (_small.Oldest is not { } small || bulk.Since < small.Since);
        var lane = isBulkOldest && _bulk.Window.HasRoom ? _bulk : _small;
        if (lane.Oldest is not { } write || !lane.Window.HasRoom || IsOverRate(now))
        {
            return null;
        }

        if (write.IsBulk && now < _shedsBulkUntil && now - write.Since > lane.Target)
        {
            ShedBulk(now);
        }

        lane.Remove(write);
        Admit(write, now);
        return write;
    }

    /// <returns>A write that has waited too long, and must be refused; null if there is none.</returns>
    public QueuedWrite? ExpireNext(TimeSpan now)
    {
        var lane = _small.HasExpired(now) ? _small : _bulk;
        if (!lane.HasExpired(now))
        {
            return null;
        }

        var write = lane.Oldest!;
        NoteRefusal(write.IsBulk, now);
        lane.Remove(write);
        return write;
    }

    /// <summary>Ends a write that is applied, has failed or was canceled. A second call does nothing.</summary>
    public void Leave(QueuedWrite write, bool isApplied, TimeSpan now)
    {
        var lane = LaneOf(write);
        if (write.IsAdmitted)
        {
            write.IsAdmitted = false;
            lane.Window.Return(write.EntryBytes, isApplied ? now - write.Since : null);
        }
        else if (write.Place is not null)
        {
            lane.Remove(write);
            lane.NoteDeadline(now - write.Since);
        }
    }

    /// <summary>Once bulk writes are refused in a standing backlog, reading all further ones is a waste.</summary>
    public void NoteRefusal(bool isBulk, TimeSpan now)
    {
        if (isBulk && _bulk.IsStanding(now))
        {
            ShedBulk(now);
        }
    }

    /// <summary>The backlog of an election is a burst, however long it has lasted.</summary>
    public void NoteNoLeader(TimeSpan now)
    {
        _small.BeginBacklog(now);
        _bulk.BeginBacklog(now);
    }

    /// <summary>Counts another node's write towards the rate limit.</summary>
    public void CountForeign(int size, TimeSpan now)
    {
        _writes.CountForeign(1, now);
        _bytes.CountForeign(size, now);
    }

    public bool IsOverRate(TimeSpan now) => Limit.IsSet && RateSecondsLeft(now) > 0;

    /// <summary>Whether another large request should be read while so many bytes of them are unanswered.</summary>
    public bool WantsUpload(long unansweredBytes, TimeSpan now) => now >= _shedsBulkUntil
        || Math.Max(unansweredBytes, _bulk.Bytes + _bulk.Window.UsedBytes) < WindowsOfUploads * _bulk.Window.Bytes;

    /// <summary>How long a client can pause without leaving capacity unused.</summary>
    public TimeSpan ThrottleTime(TimeSpan now)
    {
        var backlogSeconds = Math.Max(_small.StandingDelay(now).TotalSeconds, _bulk.StandingDelay(now).TotalSeconds);
        return TimeSpan.FromSeconds(Math.Max(backlogSeconds, RateSecondsLeft(now)));
    }

    private void ShedBulk(TimeSpan now) => _shedsBulkUntil = now + timeout;

    private double RateSecondsLeft(TimeSpan now) => Math.Max(_writes.SecondsLeft(now), _bytes.SecondsLeft(now));

    private WriteLane LaneOf(QueuedWrite write) => write.IsBulk ? _bulk : _small;

    private void Admit(QueuedWrite write, TimeSpan now)
    {
        write.IsAdmitted = true;
        write.Since = now;
        LaneOf(write).Window.Take(write.EntryBytes);
        _writes.CountOwn(1, now);
        _bytes.CountOwn(write.EntryBytes, now);
    }
}
