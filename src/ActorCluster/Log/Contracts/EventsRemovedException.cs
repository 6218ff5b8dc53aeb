using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>Retention, or the deletion of the topic, has removed the event that a subscriber needs next.</summary>
/// <param name="topic">The topic.</param>
/// <param name="wanted">That event.</param>
/// <param name="first">The first offset that the topic still has.</param>
internal sealed class EventsRemovedException(string topic, Offset wanted, Offset first)
    : Exception(EventRules.Removed(topic, wanted, first).Message)
{
    /// <summary>The first offset that the topic still has.</summary>
    public Offset First { get; } = first;
}
