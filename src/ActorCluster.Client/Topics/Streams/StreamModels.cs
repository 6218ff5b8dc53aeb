namespace ActorCluster.Client;

/// <summary>An aggregate, and the version of its stream from which it was folded.</summary>
public sealed record LoadedStream<T>(string Topic, string Key, long Version, T State);

/// <summary>An event of a stream.</summary>
public sealed class StreamEvent : Event
{
    internal StreamEvent(Wire.Topics.Event wire, long version)
        : base(wire) => Version = version;

    /// <summary>Its place in its key's stream: 1, 2, 3, …</summary>
    public long Version { get; }
}

/// <summary>Names the type under which a class of events is stored, so that the class can be renamed.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class EventTypeAttribute(string type) : Attribute
{
    /// <summary>The events' type.</summary>
    public string Type => type;
}

/// <summary>Options of a class that streams are folded into.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class AggregateAttribute : Attribute
{
    /// <summary>
    /// An update that has folded so many events stores a snapshot; 0: never. Only the same build of the class's assembly uses it, so
    /// changed code never meets an outdated state.
    /// </summary>
    public int SnapshotEvery { get; set; }

    /// <summary>Whether events without an <c>Apply</c> are passed over. By default they fail the load.</summary>
    public bool SkipOtherTypes { get; set; }
}
