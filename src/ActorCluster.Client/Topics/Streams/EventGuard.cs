using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>What a service's contract requires of a stored event before an aggregate or a handler gets it.</summary>
internal sealed class EventGuard
{
    /// <summary>Takes the topic and the event, and throws if this build would misread it. Null if it cannot misread any.</summary>
    public Func<string, Event, CancellationToken, ValueTask>? Require { get; set; }

    public static EventGuard Of(ClusterCalls calls) => calls.State.Get<EventGuard>();
}
