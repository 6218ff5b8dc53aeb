using Akka.Actor;

namespace ActorCluster.Breakers;

/// <summary>
/// /user/breakers: supervises the calls to all dependencies. Each dependency has a child that fails whenever one of its calls did. The
/// strategy by which the children are supervised has the dependency's breaker count the failure.
/// </summary>
internal sealed class BreakersActor : ReceiveActor
{
    public const string Name = "breakers";

    private readonly Dictionary<Breaker, IActorRef> _dependencies = [];

    public BreakersActor()
    {
        Receive<CallFailure>(Pass);
        Receive<Forget>(forget =>
        {
            if (_dependencies.Remove(forget.Breaker, out var dependency))
            {
                dependency.Tell(PoisonPill.Instance);
            }
        });
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(Decide, loggingEnabled: false);

    private static Directive Decide(Exception cause)
    {
        if (cause is not CallFailedException { Failure: var failure })
        {
            return Directive.Escalate;
        }

        failure.Breaker.Count(failure);
        failure.Counted.SetResult();
        return Directive.Resume;
    }

    private void Pass(CallFailure failure)
    {
        if (!_dependencies.TryGetValue(failure.Breaker, out var dependency))
        {
            dependency = _dependencies[failure.Breaker] = Context.ActorOf(Props.Create(() => new DependencyActor()));
        }

        dependency.Tell(failure);
    }

    internal sealed record Forget(Breaker Breaker);

    /// <summary>A dependency as its supervisor sees it.</summary>
    private sealed class DependencyActor : ReceiveActor
    {
        public DependencyActor() => Receive<CallFailure>(failure => throw new CallFailedException(failure));
    }

    private sealed class CallFailedException(CallFailure failure) : Exception(failure.Reason)
    {
        public CallFailure Failure => failure;
    }
}

/// <summary>A call that speaks against its dependency: it has failed, or was slow, or both.</summary>
/// <param name="Breaker">The dependency's.</param>
/// <param name="Epoch">The breaker's state that has let the call in.</param>
/// <param name="IsFailure">It has failed.</param>
/// <param name="IsSlow">It was slow.</param>
/// <param name="Reason">What has happened.</param>
internal sealed record CallFailure(Breaker Breaker, int Epoch, bool IsFailure, bool IsSlow, string Reason)
{
    /// <summary>Completed once the supervisor has counted it.</summary>
    public TaskCompletionSource Counted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
