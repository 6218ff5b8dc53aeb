namespace ActorCluster.Client.Messages;

internal sealed record SubscriptionBody(
    string Workflow, string? Action = null, string? EventType = null, string? Version = null, bool IdFromKey = false,
    string? EventName = null, bool FromFirst = false);

internal sealed record SubscriptionReply(
    string Topic, string Group, string Workflow, string Action, string? EventType, string? Version, bool IdFromKey, string? EventName,
    string? Owner);

internal sealed record SubscriptionList(IReadOnlyList<SubscriptionReply> Subscriptions);

internal sealed record SubscriptionDeleted(string Topic, string Group);
