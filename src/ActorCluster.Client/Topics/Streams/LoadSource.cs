using ActorCluster.Client.Topics.Streams.Caching;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>The fold behind a loaded stream. A commit tries its new events on that, without another request.</summary>
internal sealed record LoadSource(string Topic, string Key, FoldedStream Stream)
{
    /// <summary>The <see cref="Stamp"/> of the update's start; null unless the stream is the result of an append.</summary>
    public long? UpdatedAfter { get; init; }

    /// <summary>Orders updates and loads among all clients of this process, so no host's clock replaces it.</summary>
    public static long Stamp() => TimeProvider.System.GetTimestamp();

    /// <returns>Null if the application has copied the loaded stream with another key or version, or the state was not kept.</returns>
    public FoldedStream<T>? Of<T>(string topic, string key, long version)
        where T : class =>
        Stream is FoldedStream<T> { Kept: not null } kept && Topic == topic && Key == key && kept.Version == version ? kept : null;
}
