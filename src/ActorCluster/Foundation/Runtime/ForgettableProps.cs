using Akka.Actor;

namespace ActorCluster.Runtime;

/// <summary>
/// An actor's reference keeps its props, and remoting caches references long after their actors have ended. These props can let go of the
/// actor's arguments, which would otherwise keep a whole stopped replica in memory.
/// </summary>
internal sealed class ForgettableProps(Props inner) : IIndirectActorProducer
{
    private volatile Props? _inner = inner;

    public Type ActorType { get; } = inner.Type;

    public static Props Wrap(Props props, LogScope scope)
    {
        var producer = new ForgettableProps(props);
        scope.OnStop(() => producer._inner = null);
        return Props.CreateBy(producer).WithDeploy(props.Deploy).WithSupervisorStrategy(props.SupervisorStrategy);
    }

    public ActorBase Produce() => (_inner ?? throw new ObjectDisposedException(ActorType.Name)).NewActor();

    public void Release(ActorBase actor)
    {
        // The actors hold nothing of the producer's.
    }
}
