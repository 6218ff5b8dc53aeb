using ActorCluster.Client.Topics.Declarations;

namespace ActorCluster.Client;

/// <summary>
/// Topics that start or signal a workflow for each event, exactly once. A subscription is a consumer group whose member is the cluster.
/// <see cref="ITopicsClient"/> shows its lag, changes its retries and redrives its dead letters.
/// </summary>
public interface IWorkflowSubscriptionsClient
{
    /// <summary>
    /// Creates a subscription and its group, or replaces it and keeps its position. Each event needs the permissions of this client's user.
    /// </summary>
    /// <exception cref="ActorClusterException">A part is invalid, or the group exists for other consumers.</exception>
    Task PutAsync(WorkflowSubscription subscription, CancellationToken cancellationToken = default);

    /// <summary>All subscriptions.</summary>
    Task<IReadOnlyList<WorkflowSubscription>> ListAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes a subscription with its group; false if it does not exist.</summary>
    Task<bool> DeleteAsync(string topic, string group, CancellationToken cancellationToken = default);
}

/// <summary>What a topic's events do to a workflow. An event's data, which must be JSON, becomes the input.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The name of the subscription's consumer group.</param>
/// <param name="Workflow">The workflow's name.</param>
/// <param name="Action">Whether each event starts an instance or signals one.</param>
public sealed record WorkflowSubscription(string Topic, string Group, string Workflow, EventAction Action = EventAction.Start)
{
    /// <summary>Events of other types are passed over; null: all count.</summary>
    public string? EventType { get; init; }

    /// <summary>The version to start; null for none.</summary>
    public string? Version { get; init; }

    /// <summary>
    /// Whether a new instance's ID is the event's key, instead of <c>TOPIC:GROUP:OFFSET</c>. An event whose ID is taken is a dead letter.
    /// </summary>
    public bool IdFromKey { get; init; }

    /// <summary>The name under which a signal is raised; null: the event's type.</summary>
    public string? EventName { get; init; }

    /// <summary>Whether a new subscription begins with the topic's first event, instead of the next one. It is not stored.</summary>
    public bool FromFirst { get; init; }

    /// <summary>A subscription to one class that a <see cref="TopicAttribute"/> declares.</summary>
    /// <exception cref="InvalidOperationException">
    /// The class is not declared, or has subclasses or upcasts. The cluster passes on the stored JSON, and runs no application code.
    /// </exception>
    public static WorkflowSubscription For<TEvent>(string group, string workflow, EventAction action = EventAction.Start)
    {
        var topic = DeclaredTopic.NameOf(typeof(TEvent));
        if (EventReaders<TEvent>.Strict!.Classes.ToList() is not [{ HasUpcasts: false } only] || only.Type != typeof(TEvent))
        {
            throw new InvalidOperationException(
                $"{typeof(TEvent).Name} has subclasses or upcasts, which a subscription in the cluster cannot read: "
                + "use a handler whose commit calls StartWorkflow or RaiseEvent");
        }

        return new(topic, group, workflow, action) { EventType = only.Name };
    }
}

/// <summary>What an event does to a workflow.</summary>
public enum EventAction
{
    /// <summary>It starts an instance.</summary>
    Start,

    /// <summary>It is raised as an external event in the instance whose ID is the event's key.</summary>
    Signal,
}
