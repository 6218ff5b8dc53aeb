using System.Globalization;

namespace ActorCluster.Core.Subscriptions;

internal enum SubscriptionAction
{
    /// <summary>Each event starts an instance.</summary>
    Start,

    /// <summary>Each event is raised in the instance whose ID is the event's key.</summary>
    Signal,
}

/// <summary>
/// Makes the leader the member of a consumer group, which hands the group's events to workflows. Position, order, retries and dead
/// letters are the group's.
/// </summary>
internal sealed record Subscription(string Topic, string Group, SubscriptionAction Action, string Workflow)
{
    public const string Member = "workflows";

    /// <summary>Events of other types are passed over; empty for all.</summary>
    public string EventType { get; init; } = "";

    /// <summary>The version to start; empty for none.</summary>
    public string Version { get; init; } = "";

    /// <summary>Whether a new instance's ID is the event's key, instead of <see cref="IdAt"/>.</summary>
    public bool IsKeyId { get; init; }

    /// <summary>The name of the raised event; empty for the event's type.</summary>
    public string SignalName { get; init; } = "";

    /// <summary>The user whose permissions limit it; empty for the cluster's own.</summary>
    public string Owner { get; init; } = "";

    public string IdAt(long offset) => string.Create(CultureInfo.InvariantCulture, $"{Topic}:{Group}:{offset}");
}
