namespace ActorCluster.Sagas;

/// <summary>How a saga is started. A repeated start of the same saga keeps the options of the first one.</summary>
internal sealed record SagaStartOptions
{
    /// <summary>No step begins before this time; null: at once.</summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>The version of the definition; null: the highest one that is registered.</summary>
    public int? Version { get; init; }
}
