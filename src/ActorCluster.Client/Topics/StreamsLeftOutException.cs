namespace ActorCluster.Client;

/// <summary>
/// An import has ended, and has left out streams that already have other events in the topic, or were erased there. All other events are
/// imported. Its code is <see cref="ErrorCodes.Conflict"/>.
/// </summary>
public sealed class StreamsLeftOutException : ActorClusterException
{
    internal StreamsLeftOutException(string message, IReadOnlyDictionary<string, long> streams)
        : base(ErrorCodes.Conflict, message) => Streams = streams;

    /// <summary>The first 1,000 keys, each with the version from which it is left out; 0 if the input has no versions.</summary>
    public IReadOnlyDictionary<string, long> Streams { get; }

    /// <inheritdoc cref="TopicImportResult.Warnings"/>
    public IReadOnlyList<string> Warnings { get; internal init; } = [];
}
