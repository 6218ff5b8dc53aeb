using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorCluster;

/// <summary>
/// Runs actors that wake each other one after the other on the same thread. A message from a socket to the journal passes five actors,
/// and waking a thread for each costs more than their work. None of these actors may block. A chain is short: its further work goes to
/// the thread pool.
/// </summary>
internal sealed class ActorChain
{
    public const int MaxLinks = 32;

    private const string Dispatcher = "akka.actor.chain-dispatcher";

    [ThreadStatic]
    private static ActorChain? _ofThread;

    private readonly Queue<IThreadPoolWorkItem> _next = [];
    private bool _isOpen;
    private int _links;

    /// <summary>Whether this thread is running a chain.</summary>
    public static bool IsOpen => _ofThread is { _isOpen: true };

    /// <summary>Lets an actor run in chains. Under a test's or a seeded run's scheduler, it keeps its dispatcher.</summary>
    public static Props Join(Props props, ActorSystem system) =>
        system.Scheduler is SleepingScheduler && system.Dispatchers.HasDispatcher(Dispatcher) ? props.WithDispatcher(Dispatcher) : props;

    /// <summary>Calls <paramref name="first"/>, and then runs the actors that it has woken. The caller must hold no lock.</summary>
    public static void Run<T>(T state, Action<T> first)
    {
        var chain = _ofThread ??= new();
        if (chain._isOpen)
        {
            first(state);
            return;
        }

        chain._isOpen = true;
        chain._links = 0;
        try
        {
            first(state);
            while (chain._next.TryDequeue(out var work))
            {
                work.Execute();
            }
        }
        finally
        {
            // An exception must not strand a mailbox that counts as scheduled.
            chain._isOpen = false;
            while (chain._next.TryDequeue(out var work))
            {
                Queue(work);
            }
        }
    }

    /// <summary>Adds work to this thread's chain, or begins a chain on the thread pool.</summary>
    public static void Queue(IThreadPoolWorkItem work)
    {
        if (_ofThread is { _isOpen: true, _links: < MaxLinks } chain)
        {
            chain._links++;
            chain._next.Enqueue(work);
        }
        else
        {
            UrgentWork.OfProcess.Queue(static first => Run(first, static each => each.Execute()), work, preferLocal: !IsOpen);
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
        public override void Execute(IRunnable run) => Queue(run);

        /// <summary>Does nothing, because chains own no threads.</summary>
        public override void Shutdown()
        {
        }
    }
}
