using System.Collections.Concurrent;

namespace ActorCluster.Runtime;

/// <summary>
/// Queues Raft's work on the thread pool, with a bound on its wait. Behind thousands of requests a heartbeat would be so late that the
/// followers hold an election. So a spare thread runs the work that the pool has not begun in time. The work must not block.
/// </summary>
internal sealed class UrgentWork(Action<IThreadPoolWorkItem, bool> queueOnPool, Func<bool> isPoolBehind)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(15);

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _watched = [];
    private int _watchedCount;

    public static UrgentWork OfProcess { get; } = new(
        (work, preferLocal) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal), () => ThreadPool.PendingWorkItemCount > 0);

    public void Queue<T>(Action<T> work, T state, bool preferLocal)
    {
        var item = new Once<T>(work, state);
        if (isPoolBehind())
        {
            _watched.Enqueue(item);
            if (Interlocked.Increment(ref _watchedCount) == 1)
            {
                BlockingThreads.Start(RunLate);
            }
        }

        queueOnPool(item, preferLocal);
    }

    private void RunLate()
    {
        for (var count = Volatile.Read(ref _watchedCount); count > 0; count = Interlocked.Add(ref _watchedCount, -count))
        {
            Thread.Sleep(MaxWait);
            for (var i = 0; i < count && _watched.TryDequeue(out var item); i++)
            {
                item.Execute();
            }
        }
    }

    private sealed class Once<T>(Action<T> work, T state) : IThreadPoolWorkItem
    {
        private Action<T>? _work = work;

        public void Execute() => Interlocked.Exchange(ref _work, null)?.Invoke(state);
    }
}
