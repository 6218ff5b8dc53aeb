using Akka.Configuration;
using Akka.Dispatch;

namespace ActorCluster;

/// <summary>
/// Threads for work that may wait for a disk. Raft's actors run on the thread pool, which replaces a blocked thread only after half a
/// second. Here, work starts a new thread if none is idle, so blocked work delays nothing else. Callers must therefore bound their
/// concurrency, as an actor does.
/// </summary>
internal sealed class BlockingThreads : TaskScheduler
{
    /// <summary>The dispatcher of actors that run on these threads.</summary>
    public const string Dispatcher = "akka.actor.default-blocking-io-dispatcher";

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(20);
    private static readonly Lock Gate = new();

    /// <summary>The last one is used first, so that the threads of a burst can end.</summary>
    private static readonly List<Worker> Idle = [];

    private static readonly TaskFactory Tasks = new(default, TaskCreationOptions.DenyChildAttach, default, new BlockingThreads());

    [ThreadStatic]
    private static Worker? _ofThread;

    public static Task RunAsync(Action work) => Tasks.StartNew(work);

    public static Task<T> RunAsync<T>(Func<T> work) => Tasks.StartNew(work);

    /// <summary>The work also resumes on these threads after each <c>await</c>.</summary>
    public static Task RunAsync(Func<Task> work) => Tasks.StartNew(work).Unwrap();

    /// <inheritdoc cref="RunAsync(Func{Task})"/>
    public static Task<T> RunAsync<T>(Func<Task<T>> work) => Tasks.StartNew(work).Unwrap();

    /// <summary>Creates a queue of tasks, of which only so many run at once.</summary>
    public static TaskFactory Limited(int concurrency) =>
        new(new ConcurrentExclusiveSchedulerPair(Tasks.Scheduler!, concurrency).ConcurrentScheduler);

    protected override void QueueTask(Task task) => Start(() => TryExecuteTask(task));

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task> GetScheduledTasks() => [];

    /// <summary>As on the thread pool, an exception of the work ends the process.</summary>
    public static void Start(Action work)
    {
        if (_ofThread is { TakesNext: true, Next: null } own)
        {
            own.Next = work;
            return;
        }

        Worker? idle = null;
        lock (Gate)
        {
            if (Idle.Count > 0)
            {
                idle = Idle[^1];
                Idle.RemoveAt(Idle.Count - 1);
            }
        }

        (idle ?? new Worker()).Give(work);
    }

    /// <summary>
    /// Calls <paramref name="last"/>. The first work that it starts runs on this thread when the present work has ended, which saves the
    /// waking of another. So the present work must call <see cref="PassOn"/> before it waits for anything.
    /// </summary>
    public static void RunLast<T>(T state, Action<T> last)
    {
        _ofThread?.TakesNext = true;
        try
        {
            last(state);
        }
        finally
        {
            _ofThread?.TakesNext = false;
        }
    }

    /// <summary>Gives the work that <see cref="RunLast"/> has left for this thread to another.</summary>
    public static void PassOn()
    {
        if (_ofThread?.TakeNext() is { } next)
        {
            Start(next);
        }
    }

    /// <summary>Named as a dispatcher's <c>executor</c> in the configuration.</summary>
    internal sealed class Configurator(Config config, IDispatcherPrerequisites prerequisites)
        : ExecutorServiceConfigurator(config, prerequisites)
    {
        public override ExecutorService Produce(string id) => new Executor(id);
    }

    private sealed class Executor(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => Start(run.Run);

        /// <summary>Does nothing, because idle threads end by themselves.</summary>
        public override void Shutdown()
        {
        }
    }

    private sealed class Worker
    {
        // Not a monitor: a woken thread often displaces its waker, and would then spin on the lock that the waker holds.
        private readonly AutoResetEvent _signal = new(false);
        private Action? _work;

        public Worker() => new Thread(Run) { IsBackground = true, Name = "blocking work" }.UnsafeStart();

        /// <summary>Only its own thread uses this and <see cref="Next"/>.</summary>
        public bool TakesNext { get; set; }

        public Action? Next { get; set; }

        public Action? TakeNext()
        {
            var next = Next;
            Next = null;
            return next;
        }

        public void Give(Action work)
        {
            _work = work;
            _signal.Set();
        }

        private void Run()
        {
            _ofThread = this;
            var empty = ExecutionContext.Capture()!;
            bool hasRun;
            do
            {
                hasRun = RunNext(empty);
            }
            while (hasRun || !TryRetire());

            _signal.Dispose();
        }

        /// <returns>False if no work came in time.</returns>
        private bool RunNext(ExecutionContext empty)
        {
            if (!_signal.WaitOne(IdleTimeout))
            {
                return false;
            }

            for (var work = Interlocked.Exchange(ref _work, null); work is not null; work = TakeNext())
            {
                work();
                ExecutionContext.Restore(empty);
            }

            lock (Gate)
            {
                Idle.Add(this);
            }

            return true;
        }

        /// <returns>False if a caller has just taken this worker, and is about to give it work.</returns>
        private bool TryRetire()
        {
            lock (Gate)
            {
                return Idle.Remove(this);
            }
        }
    }
}
