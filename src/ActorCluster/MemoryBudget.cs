namespace ActorCluster;

/// <summary>
/// Bounds the memory of all large transfers of one kind together. While room is missing, transfers that have had theirs for longer than
/// <see cref="Patience"/> are aborted, so that peers that stand still cannot keep it. Safe for use by many threads at once.
/// </summary>
/// <param name="maxBytes">A single transfer may be larger.</param>
/// <param name="time">The clock.</param>
internal sealed class MemoryBudget(long maxBytes, TimeProvider time)
{
    /// <summary>A transfer up to this size needs no claim: it takes no more than its connection does.</summary>
    public const int SmallBytes = 64 << 10;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly HashSet<Claim> _claims = [];
    private readonly SemaphoreSlim _firstInLine = new(1);
    private TaskCompletionSource? _released;
    private long _bytes;

    public bool IsExhausted => Volatile.Read(ref _bytes) >= maxBytes;

    public bool IsAwaited => _firstInLine.CurrentCount == 0;

    public bool HasRoomFor(long bytes) => !IsAwaited && Fits(bytes);

    /// <summary>Counts memory that is already in use, whether there is room or not.</summary>
    public Claim Take(long bytes)
    {
        lock (_gate)
        {
            return Add(bytes, null);
        }
    }

    /// <summary>Null if there is no room, or others wait for some.</summary>
    public Claim? TryTake(long bytes, Action abort)
    {
        lock (_gate)
        {
            return HasRoomFor(bytes) ? Add(bytes, abort) : null;
        }
    }

    public async Task<Claim> TakeAsync(long bytes, Action abort, CancellationToken cancellation)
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

                AbortStalled();
                await released.WaitAsync(Patience / 4, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            _firstInLine.Release();
        }
    }

    public void AbortStalled()
    {
        lock (_gate)
        {
            // Under the lock: once a claim is released, its connection may serve another request.
            foreach (var claim in _claims.Where(claim => time.GetElapsedTime(claim.TakenAt) > Patience).ToList())
            {
                claim.Abort?.Invoke();
                claim.Abort = null;
            }
        }
    }

    private bool Fits(long bytes) => _bytes == 0 || _bytes + bytes <= maxBytes;

    private Claim Add(long bytes, Action? abort)
    {
        var claim = new Claim(this, bytes, time.GetTimestamp()) { Abort = abort };
        _claims.Add(claim);
        _bytes += bytes;
        return claim;
    }

    private void Release(Claim claim)
    {
        lock (_gate)
        {
            _bytes -= _claims.Remove(claim) ? claim.Bytes : 0;
            _released?.SetResult();
            _released = null;
        }
    }

    /// <summary>Room for one transfer, until it is disposed.</summary>
    internal sealed class Claim(MemoryBudget budget, long bytes, long takenAt) : IDisposable
    {
        public long Bytes => bytes;

        public long TakenAt => takenAt;

        /// <summary>Ends the transfer; null if it does not wait for its peer.</summary>
        public Action? Abort { get; set; }

        public void Dispose() => budget.Release(this);
    }
}
