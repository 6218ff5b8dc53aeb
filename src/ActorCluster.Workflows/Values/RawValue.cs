namespace ActorCluster.Workflows.Values;

/// <summary>The worker's converter leaves a value of this type as it is, so that a runner can convert it later, or redeem a ticket.</summary>
internal sealed record RawValue(string? Text);
