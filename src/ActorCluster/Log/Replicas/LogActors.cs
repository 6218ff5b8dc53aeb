using ActorCluster.Replication.Membership;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>The addresses of one log's actors. A message that is sent before <see cref="Start"/> is lost.</summary>
internal sealed class LogActors(LogScope scope)
{
    public IActorRef Member { get; private set; } = ActorRefs.Nobody;

    public ActorSelection StateMachine => scope.System.ActorSelection(Member.Path / "machine");

    public ActorSelection Snapshots => scope.System.ActorSelection(Member.Path / "snapshots");

    public ActorSelection Role => scope.System.ActorSelection(Member.Path / "role");

    /// <summary>The journal's actor gets a new name each time the journal is read again.</summary>
    public ActorSelection Journal => scope.System.ActorSelection($"{Member.Path}/journal*");

    public void Start(MemberParts parts) =>
        Member = scope.ActorOf(ActorProps.Of(() => new MemberActor(parts)).WithDispatcher(BlockingThreads.Dispatcher), "raft");
}
