using System.Data.Common;
using System.Threading.Channels;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Follows a topic while this instance holds the projection's lock. The lock only keeps the other instances idle: the fence that protects
/// the rows is in the database, in <see cref="ProjectionTable"/>. A local file has no other instance, so its runner just follows.
/// </summary>
internal sealed class ProjectionRunner(
    Database database, ProjectionTable table, string shownName, IActorCluster cluster, TimeProvider time, ILoggerFactory loggers)
    : Worker($"projection '{table.Name}' of {database.Name}", database, time, loggers)
{
    /// <summary>A batch of this size suggests that more events are about to come.</summary>
    private const int BusyBatchEvents = 8;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A slower batch is halved, so that the position of a slow projection still shows its progress.</summary>
    private static readonly TimeSpan SlowBatch = StallTimeout / 8;

    /// <summary>While no caller waits, a busy projection collects events for this time, because each commit has a fixed cost.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(10);

    /// <summary>A free lock is granted much sooner.</summary>
    private static readonly TimeSpan StandbyAfter = TimeSpan.FromSeconds(5);

    private readonly VersionPrecedence? _precedence = table.CodeVersion is { } version ? new(table, version) : null;
    private volatile string _state = "has not started";
    private volatile WorkProblem? _hold;
    private long _batches;
    private int _limit;

    /// <summary>The pending wait for an event. It outlives a poll, because the channel would keep each abandoned one.</summary>
    private Task<bool>? _ready;

    public ProjectionTable Table => table;

    public bool IsOwner { get; private set; }

    /// <summary>Whether this runner has ever taken the projection over.</summary>
    public bool HasOwned { get; private set; }

    /// <summary>A timestamp of <see cref="LocalProjection.Time"/>; 0 unless it waits for the lock.</summary>
    public long WaitsForLockSince { get; private set; }

    /// <summary>How many batches this instance has applied.</summary>
    public long Batches => Interlocked.Read(ref _batches);

    /// <summary>What this instance does, as the cause of a stall.</summary>
    public string State => _state;

    public override (PartKind Kind, string Name)? Part => (PartKind.Table, shownName);

    /// <summary>A runner that stands by has reached its database and the cluster since, so an outage of those is over.</summary>
    public override WorkProblem? Problem => _hold ?? (base.Problem is { Cause: > ProblemCause.Work } && StandsBy ? null : base.Problem);

    private bool StandsBy => !IsOwner && WaitsForLockSince is > 0 and var since && PollingTime.GetElapsedTime(since) >= StandbyAfter;

    public override async Task RunAsync(CancellationToken stop)
    {
        table.Local.Runner = this;
        await base.RunAsync(stop);
        _precedence?.Dispose();
        if (table.Local.Runner == this)
        {
            table.Local.Runner = null;
        }
    }

    protected override async Task WorkAsync(CancellationToken stop)
    {
        _state = "waits for the projection's row in the database";
        _precedence?.BeginAttempt();
        var identity = await table.GetOrAddAsync(stop);
        try
        {
            await (Database.IsLocal ? OwnAsync(lost: CancellationToken.None, stop) : TakeTurnAsync(identity, stop));
        }
        finally
        {
            WaitsForLockSince = 0;
            IsOwner = false;
        }
    }

    /// <summary>Agrees with the instances that share the database on which one runs the projection.</summary>
    private async Task TakeTurnAsync(Guid identity, CancellationToken stop)
    {
        while (await table.IsLeftToOthersAsync(stop))
        {
            _state = "leaves the projection to a higher version";
            await Task.Delay(PollInterval, PollingTime, stop);
        }

        WaitsForLockSince = PollingTime.GetTimestamp();
        await (_precedence is null ? HoldLockAsync(identity, stop) : WriteByPrecedenceAsync(_precedence, identity, stop));
    }

    private async Task WriteByPrecedenceAsync(VersionPrecedence precedence, Guid identity, CancellationToken stop)
    {
        _state = "leaves the table to another version";
        await precedence.WaitAsync(identity, stop);
        using var writing = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var watching = precedence.CancelWhenOutrankedAsync(writing);
        try
        {
            await HoldLockAsync(identity, writing.Token);
        }
        catch (Exception cause) when (writing.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            // Providers report a canceled command with exceptions of their own.
            Log.LogInformation("The {Worker} leaves the table to another version", Name);
            Log.LogDebug(cause, "The turn of the {Worker} has ended", Name);
        }
        catch (Exception cause) when (IsOwner && WorkProblem.CauseOf(cause, ProblemCause.Work) != ProblemCause.Cluster)
        {
            precedence.NoteFailure();
            throw;
        }
        finally
        {
            await writing.CancelAsync();
            await watching;
        }
    }

    private async Task HoldLockAsync(Guid identity, CancellationToken stop)
    {
        _state = "waits for the projection's lock, which another instance may hold";
        var lockName = LockHolder.NameOfLock(identity);
        await using var held = await cluster.Locks.AcquireAsync(lockName, cancellationToken: stop);
        IsOwner = true;
        await EndEarlierTransactionsAsync(lockName, stop);
        TransactionMarks.HeldLock.Value = lockName;
        await OwnAsync(held.Lost, stop);
    }

    /// <summary>An earlier owner would cancel its transaction itself, unless it is frozen or cut off from the database.</summary>
    private async Task EndEarlierTransactionsAsync(string lockName, CancellationToken stop)
    {
        try
        {
            if (await Database.UseAsync(db => TransactionMarks.EndAsync(db, [lockName], stop)) > 0)
            {
                Log.LogWarning("The {Worker} has ended an open transaction of its earlier owner", Name);
            }
        }
        catch (DbException refusal) when (TransactionMarks.IsRefusal(refusal))
        {
            // The takeover fences the earlier owner anyway. It only has to wait for that owner's row locks.
            Log.LogWarning(
                "The {Worker} waits for an open transaction of its earlier owner, which it may not end: {Cause}", Name, refusal.Message);
        }
    }

    private async Task OwnAsync(CancellationToken lost, CancellationToken stop)
    {
        IsOwner = true;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, lost);
        try
        {
            _state = "takes the projection over, for which it may need a rebuild or the end of another instance's transaction";
            ProjectionRun? run = null;
            while (run is null)
            {
                // A higher version may have rebuilt the rows while this instance has waited for the lock.
                if (await table.IsLeftToOthersAsync(end.Token))
                {
                    return;
                }

                await WaitWhileHeldAsync(end.Token);
                run = await table.TryTakeOverAsync(end.Token);
            }

            HasOwned = true;
            table.Local.IsTakeoverWanted = false;
            table.Local.Committed(run);
            await FollowAsync(run, end);
        }
        catch (OperationCanceledException) when (lost.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            Log.LogWarning("The {Worker} has lost its lock, and waits for it again", Name);
        }
        finally
        {
            table.Local.Rows.Forget(isOpen: false);
        }
    }

    private async Task WaitWhileHeldAsync(CancellationToken cancellation)
    {
        try
        {
            while (await table.FindHoldAsync(cancellation) is { } reason)
            {
                Log.Log(_hold is null ? LogLevel.Warning : LogLevel.Trace, "The {Worker} waits: {Reason}", Name, reason);
                _hold = new(ProblemCause.Work, reason);
                await Task.Delay(PollInterval, PollingTime, cancellation);
            }
        }
        finally
        {
            _hold = null;
        }
    }

    private async Task FollowAsync(ProjectionRun run, CancellationTokenSource end)
    {
        var events = Channel.CreateBounded<Event>(table.MaxBatchEvents);
        var subscription = SubscribeAsync(run.Progress.Position + 1, events.Writer, end.Token);
        try
        {
            // Batches start small, so that retries get as far as the event before one that fails.
            _limit = 1;
            _ready = null;
            var wake = table.Local.NextWake;
            while (await PollAsync(run, end.Token) && await ServeAsync(run, events.Reader, wake, end.Token))
            {
                wake = table.Local.NextWake;
                await run.ReleaseAsync();
            }
        }
        finally
        {
            await end.CancelAsync();
            await subscription;
            await run.ReleaseAsync();
        }
    }

    /// <returns>False if a rebuild or another instance has taken the row, or if the projection needs the repair of a takeover.</returns>
    private async Task<bool> PollAsync(ProjectionRun run, CancellationToken cancellation)
    {
        _state = "compares its position with the cluster";
        var stored = await table.ReadProgressAsync(cancellation);

        // A hot reload makes another build of a running instance.
        if (run.IsFenced(stored) || stored.IsEmptied || table.IsOfOtherBuild(stored))
        {
            return false;
        }

        var end = await table.Source.ReadEndAsync(cancellation);
        if (!await table.Source.MayContinueAsync(stored, end, cancellation))
        {
            return false;
        }

        table.Local.Rows.Forget(isOpen: true);
        run.Notice(stored, end);
        return true;
    }

    /// <summary>Works until the next poll. Steps of a repair alternate with batches of events, so neither holds up the other.</summary>
    /// <returns>False if the run has ended.</returns>
    private async Task<bool> ServeAsync(ProjectionRun run, ChannelReader<Event> events, Task wake, CancellationToken cancellation)
    {
        var poll = Task.WhenAny(wake, Task.Delay(PollInterval, PollingTime, cancellation));
        do
        {
            if (run.UntilNextStep <= TimeSpan.Zero && !await StepAsync(run, cancellation))
            {
                return false;
            }

            _state = "waits for events from the cluster";
            var ready = _ready ??= events.WaitToReadAsync(cancellation).AsTask();
            var pause = run.UntilNextStep;
            if (!ready.IsCompleted && pause > TimeSpan.Zero)
            {
                await Task.WhenAny(ready, pause < PollInterval ? Task.WhenAny(poll, Task.Delay(pause, PollingTime, cancellation)) : poll);
            }

            if (ready.IsCompleted)
            {
                if (!await ready || !await ApplyAsync(run, events, cancellation))
                {
                    return false;
                }

                _ready = null;
            }
        }
        while (!poll.IsCompleted);

        cancellation.ThrowIfCancellationRequested();
        if (_ready is not null && !wake.IsCompleted)
        {
            Succeeded();
        }

        // A version whose check or batch always fails can still succeed at other work in between.
        if (run.Progress.Check is null)
        {
            _precedence?.NoteSuccess();
        }

        return true;
    }

    private async Task<bool> StepAsync(ProjectionRun run, CancellationToken cancellation)
    {
        _state = "brings outdated rows up to date";
        if (!await run.StepAsync(cancellation))
        {
            return false;
        }

        table.Local.Committed(run);
        return true;
    }

    private async Task<bool> ApplyAsync(ProjectionRun run, ChannelReader<Event> events, CancellationToken cancellation)
    {
        List<Event> batch = [];
        while (batch.Count < _limit && events.TryRead(out var next))
        {
            batch.Add(next);
        }

        _state = $"is still applying {table.Describe(batch)}";
        var startedAt = Time.GetTimestamp();
        var wasAwaited = table.Local.HasWaiters;
        if (!await run.ApplyAsync(batch, cancellation))
        {
            return false;
        }

        var isBusy = batch.Count >= BusyBatchEvents && batch.Count < _limit;
        _limit = Time.GetElapsedTime(startedAt) > SlowBatch ? Math.Max(batch.Count / 2, 1) : Math.Min(2 * _limit, table.MaxBatchEvents);
        Interlocked.Increment(ref _batches);
        Succeeded();
        table.Local.Committed(run);
        if (isBusy && !wasAwaited && !table.Local.HasWaiters && events.Count < table.MaxBatchEvents / 4)
        {
            await Task.Delay(Linger, PollingTime, cancellation);
        }

        return true;
    }

    /// <summary>The reader gets a failure after the events that came before it.</summary>
    private async Task SubscribeAsync(long from, ChannelWriter<Event> events, CancellationToken cancellation)
    {
        try
        {
            await foreach (var each in table.SubscribeAsync(from, cancellation))
            {
                await events.WriteAsync(table.Reduce(each), cancellation);
            }

            events.Complete();
        }
        catch (Exception failure)
        {
            events.Complete(failure);
        }
    }
}
