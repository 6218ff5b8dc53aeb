using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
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

    /// <summary>For a new event whose state a caller will see: the copy that the aggregate gets, which shows no estimates.</summary>
    internal StreamEvent? Pending { get; init; }

    /// <summary>An aggregate that rejects a new event has decided. One that rejects a stored event has a bug.</summary>
    /// <inheritdoc cref="ExceptionOrigins.Note" path="/returns"/>
    internal bool NoteRejection(Exception thrown) =>
        ExceptionOrigins.Note(thrown, Offset == 0 ? ExceptionOrigin.Decision : ExceptionOrigin.Client);
}
