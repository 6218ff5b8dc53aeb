namespace ActorCluster.Runtime;

/// <summary>
/// Limits the total memory of all large transfers of one kind. When the budget runs out, transfers that have made no progress for
/// <see cref="Patience"/> are aborted, so that stalled peers cannot hold the memory. Safe for use by many threads at once.
/// </summary>
/// <param name="maxBytes">The size of the budget. A transfer may be larger if it is the only one.</param>
/// <param name="time">The clock.</param>
internal sealed class MemoryBudget(long maxBytes, TimeProvider time)
{
    /// <summary>A transfer up to this size needs no claim, because it uses no more memory than its connection does.</summary>
    public const int SmallBytes = 64 << 10;

    /// <summary>
    /// How long a transfer may stall. A slow reader shows progress only each time it has drained a third of its socket's buffer, which can
    /// hold 4 MB.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan StallCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<Claim> _claims = [];
    private readonly SemaphoreSlim _firstInLine = new(1);
    private TaskCompletionSource? _released;
    private long _bytes;

    public bool IsExhausted => Volatile.Read(ref _bytes) >= maxBytes;

    public bool IsHalfUsed => Volatile.Read(ref _bytes) >= maxBytes / 2;

    public bool IsAwaited => _firstInLine.CurrentCount == 0;

    public bool HasRoomFor(long bytes) => !IsAwaited && Fits(bytes);

    /// <summary>
    /// Claims memory without waiting. Returns null if the budget has no room, or if other transfers are waiting for room.
    /// </summary>
    public Claim? TryTake(long bytes, Action? abort)
    {
        lock (_gate)
        {
            return HasRoomFor(bytes) ? Add(bytes, abort) : null;
        }
    }

    public async Task<Claim> TakeAsync(long bytes, Action? abort, CancellationToken cancellation)
    {
        await _firstInLine.WaitAsync(cancellation);
        try
        {
            while (true)
            {
                Task released;
                lock (_gate)
                {
                    if (Fits(bytes))
                    {
                        return Add(bytes, abort);
                    }

                    released = (_released ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }

                if (abort is not null)
                {
                    AbortStalledFor(bytes);
                    released = Task.WhenAny(released, Task.Delay(StallCheckInterval, time, cancellation));
                }

                await released.WaitAsync(cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                cancellation.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            _firstInLine.Release();
        }
    }

    /// <summary>Aborts just enough stalled transfers to make room for <paramref name="bytes"/>, the longest stalled first.</summary>
    public void AbortStalledFor(long bytes)
    {
        // Abort under the lock: once a claim is released, its connection may serve another request.
        lock (_gate)
        {
            var missing = _bytes + bytes - maxBytes - _claims.Where(claim => claim.IsAborted).Sum(claim => claim.Bytes);
            var stalled = _claims.Where(claim => !claim.IsAborted && time.GetElapsedTime(claim.MovedAt) > Patience);
            foreach (var claim in stalled.OrderBy(claim => claim.MovedAt).ToList())
            {
                if (missing > 0 && claim.Abort is { } abort)
                {
                    (claim.IsAborted, missing) = (true, missing - claim.Bytes);
                    abort();
                }
            }
        }
    }

    private bool Fits(long bytes) => _bytes == 0 || _bytes + bytes <= maxBytes;

    private Claim Add(long bytes, Action? abort)
    {
        var claim = new Claim(this, time) { Bytes = bytes, Abort = abort };
        _claims.Add(claim);
        _bytes += bytes;
        return claim;
    }

    private bool TryGrow(Claim claim, long bytes)
    {
        lock (_gate)
        {
            var more = _claims.Contains(claim) ? Math.Max(0, bytes - claim.Bytes) : 0;
            var fits = more == 0 || _claims.Count == 1 || Fits(more);
            (claim.Bytes, _bytes) = fits ? (claim.Bytes + more, _bytes + more) : (claim.Bytes, _bytes);
            return fits;
        }
    }

    private void Release(Claim claim)
    {
        lock (_gate)
        {
            if (_claims.Remove(claim))
            {
                _bytes -= claim.Bytes;
                claim.Released?.Invoke();
            }

            _released?.SetResult();
            _released = null;
        }
    }

    /// <summary>Reserves memory for one transfer until the claim is disposed.</summary>
    internal sealed class Claim(MemoryBudget budget, TimeProvider time) : IDisposable
    {
        public long Bytes { get; set; }

        public long MovedAt { get; private set; } = time.GetTimestamp();

        public bool IsAborted { get; set; }

        /// <summary>Aborts the transfer; null if the transfer is not waiting for its peer, or has its own time limit.</summary>
        public Action? Abort { get; set; }

        /// <summary>Is called once, under the budget's lock.</summary>
        public Action? Released { get; set; }

        public void Moved() => MovedAt = time.GetTimestamp();

        /// <summary>Grows the claim to at least <paramref name="bytes"/>. Returns false if the budget has no room.</summary>
        public bool TryGrow(long bytes) => budget.TryGrow(this, bytes);

        public void Dispose() => budget.Release(this);
    }
}
