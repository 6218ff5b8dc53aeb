using Akka.Actor;
using Akka.Dispatch;

namespace ActorCluster.StateMachine;

/// <summary>Runs reads of store snapshots. Scans get threads of their own: on the pool they would delay the consensus actors.</summary>
internal sealed class ReaderThreads(IActorContext context)
{
    private const string Dispatcher = "akka.actor.store-read-dispatcher";

    private MessageDispatcher? _scans;

    /// <summary>Null under a test's or a seeded run's scheduler, where no other thread may run.</summary>
    public static ReaderThreads? Of(IActorContext context) =>
        context.System.Scheduler is SleepingScheduler && context.System.Dispatchers.HasDispatcher(Dispatcher) ? new(context) : null;

    public void Run(Action read, bool isBrief)
    {
        if (isBrief)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static read => read(), read, preferLocal: false);
        }
        else
        {
            (_scans ??= OpenScans()).Schedule(read);
        }
    }

    /// <summary>A dispatcher keeps its threads while it has an actor, and ends them when its last one stops.</summary>
    private MessageDispatcher OpenScans()
    {
        context.ActorOf(Props.Empty.WithDispatcher(Dispatcher), "readers");
        return context.System.Dispatchers.Lookup(Dispatcher);
    }
}
