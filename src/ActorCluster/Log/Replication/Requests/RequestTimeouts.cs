using System.Collections.Concurrent;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replication.Requests;

/// <summary>
/// Fails requests that have timed out. All requests have the same timeout, so checking the oldest is enough. The check runs once per tick,
/// and only while requests are pending. Thread-safe.
/// </summary>
internal sealed class RequestTimeouts(InFlightRequests requests, NodeSettings settings, NodeView view, IScheduler scheduler)
{
    private readonly ConcurrentQueue<PendingCommand> _commands = new();
    private readonly ConcurrentQueue<ReadRequest> _reads = new();
    private readonly ConcurrentQueue<ReadRequest> _boundedReads = new();
    private readonly List<ReadRequest> _slowReads = [];

    /// <summary>The command before those in the queue. After a peek, the queue would keep up to 32 answered commands alive.</summary>
    private PendingCommand? _oldest;
    private int _isLooking;

    private bool IsEmpty => _oldest is null && _commands.IsEmpty && _reads.IsEmpty && _boundedReads.IsEmpty;

    /// <summary>Starts the request's timeout. False if the node has stopped, and with it its timers.</summary>
    public bool TryWatch(PendingCommand pending)
    {
        _commands.Enqueue(pending);
        return TryLookSoon();
    }

    /// <summary>Starts the request's timeout. False if the node has stopped, and with it its timers.</summary>
    /// <param name="read">The read.</param>
    /// <param name="asksLeader">
    /// Whether the read needs a leader. A bounded read then waits no longer than its maximum age, because a later confirmation is useless
    /// to it.
    /// </param>
    public bool TryWatch(ReadRequest read, bool asksLeader)
    {
        _reads.Enqueue(read);
        if (asksLeader && read.Level.Consistency == Consistency.Bounded)
        {
            _boundedReads.Enqueue(read);
        }

        return TryLookSoon();
    }

    public void FailReads(string message)
    {
        lock (_slowReads)
        {
            while (_reads.TryDequeue(out var read))
            {
                read.Fail(message);
            }

            _slowReads.ForEach(read => read.Fail(message));
            _slowReads.Clear();
        }
    }

    private bool TryLookSoon()
    {
        if (Interlocked.Exchange(ref _isLooking, 1) == 1)
        {
            return true;
        }

        try
        {
            scheduler.Advanced.ScheduleOnce(settings.Raft.Tick, Look);
            return true;
        }
        catch (SchedulerException)
        {
            return false;
        }
    }

    private void Look()
    {
        var now = scheduler.HighResMonotonicClock;
        var timeout = settings.Requests.Timeout;
        while ((_oldest is not null || _commands.TryDequeue(out _oldest)) && (_oldest.IsCompleted || now - _oldest.SubmittedAt >= timeout))
        {
            var pending = _oldest;
            _oldest = null;
            if (!pending.IsCompleted)
            {
                requests.Complete(pending, pending.TryWithdraw()
                    ? Failures.NoLeader(timeout, view.LeaderAdvice)
                    : Failures.TimedOut(timeout, view.SpaceName));
            }
        }

        var hasSlowReads = EndLateReads(now, timeout);
        GiveUpBoundedReads(now);
        requests.Commands.DropEnded(static command => command.IsCompleted);
        requests.Reads.DropEnded(static read => read.IsCompleted);
        Interlocked.Exchange(ref _isLooking, 0);
        if (hasSlowReads || !IsEmpty)
        {
            TryLookSoon();
        }
    }

    /// <summary>
    /// Fails late reads and drops all answered ones. An answered read holds its answer in memory, so it must not stay queued behind a
    /// waiting read.
    /// </summary>
    /// <returns>Whether reads still wait.</returns>
    private bool EndLateReads(TimeSpan now, TimeSpan timeout)
    {
        lock (_slowReads)
        {
            for (var left = _reads.Count; left > 0 && _reads.TryDequeue(out var read); left--)
            {
                _slowReads.Add(read);
            }

            foreach (var read in _slowReads.TakeWhile(read => now - read.EnqueuedAt >= timeout).Where(read => !read.IsCompleted))
            {
                read.FailLate(timeout, view.LeaderAdvice);
            }

            _slowReads.RemoveAll(static read => read.IsCompleted);
            return _slowReads.Count > 0;
        }
    }

    private void GiveUpBoundedReads(TimeSpan now)
    {
        for (var left = _boundedReads.Count; left > 0 && _boundedReads.TryDequeue(out var read); left--)
        {
            if (read.Stage != ReadStage.Waiting)
            {
                continue;
            }

            if (now - read.EnqueuedAt >= read.Level.MaxAge)
            {
                read.FailTooOld(view.Staleness?.AgeOf(view.Machine.Applied.Index, null));
            }
            else if (!read.IsCompleted)
            {
                _boundedReads.Enqueue(read);
            }
        }
    }
}
