namespace ActorCluster.Client;

/// <summary>The result of <see cref="ITopicsClient.ImportAsync"/>.</summary>
public sealed class TopicImportResult
{
    /// <summary>How many events this call has stored.</summary>
    public long Events { get; init; }

    /// <summary>
    /// What is left to do: projections and read models that may count events twice until they are rebuilt, and missing groups that have
    /// pending events. Show them to the operator.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
