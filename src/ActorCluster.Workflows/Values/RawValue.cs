namespace ActorCluster.Workflows.Values;

/// <summary>The worker's converter leaves a value of this type as it is: a ticket, or a signal that we convert later.</summary>
internal sealed record RawValue(string? Text);
