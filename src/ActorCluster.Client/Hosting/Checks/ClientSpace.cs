namespace ActorCluster.Client.Hosting.Checks;

/// <summary>The space of the host's client. A check stays in it when it connects with other endpoints or as another user.</summary>
internal sealed record ClientSpace(string? Name);
