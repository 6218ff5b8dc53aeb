namespace ActorCluster.Runtime;

/// <summary>Monotonic time in milliseconds.</summary>
internal static class MonotonicTime
{
    extension(TimeProvider time)
    {
        public long NowMs => (long)time.GetElapsedTime(0).TotalMilliseconds;

        public Task DelayAsync(int milliseconds, CancellationToken cancellation) =>
            Task.Delay(TimeSpan.FromMilliseconds(milliseconds), time, cancellation);
    }
}
