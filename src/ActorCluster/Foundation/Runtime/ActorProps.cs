using Akka.Actor;

namespace ActorCluster.Runtime;

/// <summary>Makes props from a function, without the reflection and the compiling of <c>Props.Create</c>.</summary>
internal static class ActorProps
{
    /// <param name="produce">Called at the actor's start, and at each restart.</param>
    public static Props Of<TActor>(Func<TActor> produce)
        where TActor : ActorBase => Props.CreateBy(new Producer(typeof(TActor), produce)).WithDeploy(Deploy.Local);

    private sealed class Producer(Type type, Func<ActorBase> produce) : IIndirectActorProducer
    {
        public Type ActorType => type;

        public ActorBase Produce() => produce();

        public void Release(ActorBase actor)
        {
            // An actor releases all its resources when it stops.
        }
    }
}
