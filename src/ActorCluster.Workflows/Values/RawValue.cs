namespace ActorCluster.Workflows.Values;

/// <summary>The worker's converter leaves a value of this type as it is, so that a runner can convert it later.</summary>
internal sealed record RawValue(string? Text);
