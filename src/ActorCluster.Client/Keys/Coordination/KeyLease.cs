using System.Diagnostics;
using ActorCluster.Client.Keys.Coordination;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;

namespace ActorCluster.Client;

/// <inheritdoc cref="IKeyLease" />
internal sealed class KeyLease : IKeyLease
{
    /// <summary>Marks a renewal that a timer has sent. The node may delay it, so that many share an entry of the log.</summary>
    internal const string BackgroundHeader = "actorcluster-background";

    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>.NET's timers take no more than 49 days.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly ClusterCalls _calls;
    private readonly CancellationTokenSource _lost = new();

    /// <summary>Canceled with <see cref="Lost"/>, but without the application's callbacks, which may block.</summary>
    private readonly CancellationTokenSource _ended = new();
    private readonly Task _keeping;
    private readonly Lock _gate = new();

    /// <summary>The time counts from the request, not from the answer: the lease is lost here before it ends in the cluster.</summary>
    private long _askedAt;
    private volatile int _observed;
    private bool _hasEnded;
    private Task? _callbacks;

    internal KeyLease(ClusterCalls calls, long id, TimeSpan timeToLive, long askedAt, bool keepAlive)
    {
        (_calls, Id, TimeToLive, _askedAt) = (calls, id, timeToLive, askedAt);
        calls.Skipping?.AddLease(id, keepAlive ? null : Age, Ended);
        _keeping = keepAlive ? KeepAsync() : Task.CompletedTask;
    }

    /// <inheritdoc />
    public long Id { get; }

    internal Attached<SpaceBinding> Origin => _calls.Origin;

    /// <inheritdoc />
    public TimeSpan TimeToLive { get; }

    /// <inheritdoc />
    public CancellationToken Lost
    {
        get
        {
            if (Interlocked.Exchange(ref _observed, 1) == 0)
            {
                WatchTime();
            }

            return _lost.Token;
        }
    }

    /// <summary>Why the last renewal failed; null if a node answered it.</summary>
    internal string? LastFailure { get; private set; }

    internal CancellationToken Ended => _ended.Token;

    internal TimeSpan Left => TimeToLive - Stopwatch.GetElapsedTime(Volatile.Read(ref _askedAt));

    /// <inheritdoc />
    public Task<long> PutAsync(Bytes key, Bytes value, CancellationToken cancellationToken = default) =>
        new KeysClient(_calls).PutWithLeaseAsync(key, value, Id, cancellationToken);

    /// <inheritdoc />
    public async Task RevokeAsync(CancellationToken cancellationToken = default)
    {
        End();

        // The work that the callbacks stop ends before another process can take over.
        Task callbacks;
        lock (_gate)
        {
            callbacks = _lost.CancelAsync();
            _callbacks ??= callbacks;
        }

        await callbacks.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await new LeasesClient(_calls).RevokeAsync(Id, cancellationToken).ConfigureAwait(false);
        await callbacks.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Revokes the lease. If no node answers, it runs out by itself.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            // An earlier call waits for the callbacks. This one must neither overtake them nor wait: it may be one of them.
            if (_callbacks is { IsCompleted: false })
            {
                return;
            }
        }

        using var patience = new CancellationTokenSource(AtMostLeft(TimeToLive));
        try
        {
            await RevokeAsync(patience.Token).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is ActorClusterException or OperationCanceledException or ObjectDisposedException)
        {
            // Nothing renews it any more. RevokeAsync is for callers that must know.
        }

        await _keeping.ConfigureAwait(false);
    }

    /// <summary>Ends the renewals and cancels <see cref="Lost"/>.</summary>
    internal void GiveUp()
    {
        if (!End())
        {
            return;
        }

        // The thread pool may be starved. A callback's exception stays with the task, as no caller is there to take it.
        try
        {
            _ = _observed == 1
                ? Task.Factory.StartNew(_lost.Cancel, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                : _lost.CancelAsync();
        }
        catch (TaskSchedulerException)
        {
            // The process may start no more threads.
            _ = _lost.CancelAsync();
        }
    }

    private void Age(TimeSpan skipped)
    {
        Interlocked.Add(ref _askedAt, -(long)(skipped.TotalSeconds * Stopwatch.Frequency));
        WatchTime();
    }

    /// <summary>Only if somebody waits for the end: the clock would keep each lease that is left to run out.</summary>
    private void WatchTime()
    {
        if (Left <= TimeSpan.Zero)
        {
            End();
            _ = _lost.CancelAsync();
        }

        lock (_gate)
        {
            if (!_hasEnded)
            {
                LeaseClock.Add(this);
            }
        }
    }

    /// <returns>False if it had ended before.</returns>
    private bool End()
    {
        lock (_gate)
        {
            var isFirst = !_hasEnded;
            _hasEnded = true;
            LeaseClock.Remove(this);
            _ = _ended.CancelAsync();
            return isFirst;
        }
    }

    private TimeSpan AtMostLeft(TimeSpan wanted) => new(Math.Clamp(Math.Min(wanted.Ticks, Left.Ticks), 0, LongestWait.Ticks));

    private async Task KeepAsync()
    {
        WatchTime();
        var third = TimeToLive / 3;
        while (Left > TimeSpan.Zero && !Ended.IsCancellationRequested)
        {
            var untilDue = Left - (2 * third);
            await Task.Delay(AtMostLeft(untilDue > RetryAfter ? untilDue : RetryAfter), Ended)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!Ended.IsCancellationRequested)
            {
                await RenewWithinAsync(AtMostLeft(third / 2)).ConfigureAwait(false);
            }
        }

        GiveUp();
    }

    /// <param name="patience">After this time the next node is asked too. A later answer still counts.</param>
    private async Task RenewWithinAsync(TimeSpan patience)
    {
        var cursor = _calls.Cursor;
        try
        {
            await RenewAsync(cursor).WaitAsync(patience, CancellationToken.None).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _calls.MoveOn(cursor);
        }
    }

    private async Task RenewAsync(int cursor)
    {
        var (asked, request) = (Stopwatch.GetTimestamp(), new LeaseRequest { Id = Id });
        using var useless = CancellationTokenSource.CreateLinkedTokenSource(Ended);
        useless.CancelAfter(TimeToLive < LongestWait ? TimeToLive : LongestWait);
        try
        {
            var metadata = new GrpcMetadata([(BackgroundHeader, "1")]);
            var answer = await _calls.NodeAt(cursor)
                .CallWithMetadataAsync("/etcdserverpb.Lease/LeaseKeepAlive", request, LeaseResponse.Parser, metadata, useless.Token)
                .ConfigureAwait(false);
            LastFailure = null;
            if (answer.Ttl <= 0)
            {
                GiveUp();
                return;
            }

            lock (_gate)
            {
                Volatile.Write(ref _askedAt, Math.Max(_askedAt, asked));
            }
        }
        catch (Exception cause) when (cause is ObjectDisposedException or CallFailedException { IsSpaceReplaced: true })
        {
            GiveUp();
        }
        catch (Exception cause) when (cause is CallFailedException or OperationCanceledException)
        {
            LastFailure = (cause as CallFailedException)?.Message ?? LastFailure;
            if (!Ended.IsCancellationRequested)
            {
                _calls.MoveOn(cursor);
            }
        }
    }
}
