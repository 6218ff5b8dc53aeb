namespace ActorCluster.Events.Webhooks;

/// <summary>The resources that all webhooks of a space share.</summary>
/// <param name="Http">Sends the requests.</param>
/// <param name="Memory">Limits the bytes of the requests in flight.</param>
/// <param name="Troubles">Collects failures for the status.</param>
/// <param name="KeyPrefix">The space's <see cref="LogScope.KeyPrefix"/>.</param>
internal sealed record WebhookResources(HttpClient Http, MemoryBudget Memory, WebhookTroubles Troubles, string KeyPrefix);
