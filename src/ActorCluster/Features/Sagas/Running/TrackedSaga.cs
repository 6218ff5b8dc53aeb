using ActorCluster.Core.Sagas;
using Akka.Actor;

namespace ActorCluster.Sagas.Running;

/// <summary>What the leader remembers of a saga that has work to do.</summary>
internal sealed class TrackedSaga(string id)
{
    public string Id => id;

    public IActorRef? Actor { get; set; }

    /// <summary>Where it has a place or waits for one; null for nowhere.</summary>
    public SagaLine? Line { get; set; }

    /// <summary>It is being read, waits for a place, or its actor has not stopped yet.</summary>
    public bool IsBusy { get; set; }

    /// <summary>It has moved since it was last read here.</summary>
    public bool IsTouched { get; set; }

    /// <summary>The last of those moves has ended it.</summary>
    public bool IsOver { get; set; }

    /// <summary>It was first heard of by a move in this term, and has had no actor since.</summary>
    public bool IsOfThisTerm { get; set; }

    /// <summary>It was new, ended or only waiting until it was heard of, and has had no actor since.</summary>
    public bool HadNoCall { get; set; }

    /// <summary>Its last actor has left it waiting, with no timer or with the one in the store.</summary>
    public bool CanForget { get; set; }

    /// <summary>It is one of the inherited sagas that are being read.</summary>
    public bool IsBeingInherited { get; set; }

    public long AlarmUnixMs { get; set; }

    /// <summary>The steps that may have been called without a trace in the log; null: all that are open.</summary>
    public OpenStep[]? Doubts { get; set; }
}
