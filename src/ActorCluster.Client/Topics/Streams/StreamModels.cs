using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>An aggregate, and the version of its stream from which it was folded.</summary>
public sealed record LoadedStream<T>(string Topic, string Key, long Version, T State)
{
    /// <summary>Empty unless the stream is the result of an append.</summary>
    internal Attached<UpdateStamp> Update { get; init; }
}

/// <summary>An event of a stream. An aggregate's <c>Apply</c> method can take it as a second parameter.</summary>
public sealed class StreamEvent : Event
{
    internal StreamEvent(Wire.Topics.Event wire, long version)
        : base(wire) => Version = version;

    /// <summary>Its place in its key's stream: 1, 2, 3, …</summary>
    public long Version { get; }
}
