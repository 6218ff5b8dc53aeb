using Akka.Actor;

namespace ActorCluster.Sagas;

/// <summary>Has an actor of the sagas start all work that is due, and report what it waits for. Sent before and after time skips.</summary>
internal sealed record SagaProbe : INoSerializationVerificationNeeded, Akka.Event.IDeadLetterSuppression
{
    /// <summary>The response for all sagas.</summary>
    /// <param name="IsBusy">A saga is being read, or its actor is stopping.</param>
    /// <param name="DueUnixMs">When the first saga without an actor is due.</param>
    /// <param name="Actors">The actors of the other sagas, which answer for themselves.</param>
    public sealed record All(bool IsBusy, long DueUnixMs, IActorRef[] Actors) : INoSerializationVerificationNeeded;

    /// <summary>The response of one saga's actor.</summary>
    /// <param name="IsBusy">A read or a commit is in flight.</param>
    /// <param name="DueUnixMs">When the actor next has work.</param>
    /// <param name="Calls">How many calls are in flight.</param>
    /// <param name="Transitions">Grows as the saga makes progress.</param>
    public sealed record One(bool IsBusy, long DueUnixMs, int Calls, int Transitions) : INoSerializationVerificationNeeded;
}
