using ActorCluster.Replication;
using Akka.Actor;
using Akka.Dispatch;

namespace ActorCluster.StateMachine;

/// <summary>
/// Runs one replica's deferred reads. Scans may take much memory, so all replicas share a few threads for them. Brief reads have a queue
/// of their own in each replica: they wait neither for a scan nor for another space.
/// </summary>
internal sealed class ReaderThreads(IActorContext context)
{
    private const string Dispatcher = "akka.actor.store-read-dispatcher";

    private readonly IActorRef _machine = context.Self;
    private readonly TaskFactory _brief = BlockingThreads.Limited(Math.Clamp(Environment.ProcessorCount, 4, 16));
    private MessageDispatcher? _scans;

    public void Run(Action read, bool isBrief)
    {
        if (isBrief)
        {
            _brief.StartNew(read).Observe("a read");
        }
        else
        {
            (_scans ??= OpenScans()).Schedule(read);
        }
    }

    /// <summary>Hands reads back to the state machine. Any thread may call it.</summary>
    public void Repeat(MachineMessage.AnswerReads reads) => _machine.Tell(reads, ActorRefs.NoSender);

    /// <summary>A dispatcher keeps its threads while it has an actor, and ends them when its last one stops.</summary>
    private MessageDispatcher OpenScans()
    {
        context.ActorOf(Props.Empty.WithDispatcher(Dispatcher), "readers");
        return context.System.Dispatchers.Lookup(Dispatcher);
    }
}
